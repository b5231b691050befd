/** The code that imports the TypeScript compiler. Workers get it from download.ts, and import only its types. */
export { LabLanguageService } from '../types/language-service';
