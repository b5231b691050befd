/** The TypeScript language service for one lab, on the same files and options as the command line's type check. */
import { createVirtualLanguageServiceHost } from '@typescript/vfs';
import ts from 'typescript';
import {
  type CheckedFiles,
  diagnosticsOf,
  isImporter,
  rootFilesOf,
  type TypeProblem,
  type TypeViolation,
} from '../../../../labs/runner/grading/type-rules';
import { labModuleOf } from '../../../../labs/runner/manifest';
import { openProject, rules } from '../compiler/in-memory';
import type { SourceFiles } from '../compiler/protocol';
import type { Description, Hover, LabFiles, Suggestion, TypeQueries } from './protocol';

/** Tags for the site's tools. */
const HIDDEN_TAGS: readonly string[] = ['lab', 'apache'];

export class LabLanguageService implements TypeQueries {
  private readonly files: Omit<CheckedFiles, 'text'>;
  private readonly service: ts.LanguageService;
  private text = '';

  /** @param registry lets several services share their parsed files */
  constructor(project: SourceFiles, { folder, manifest, starter }: LabFiles, registry?: ts.DocumentRegistry) {
    const { file } = manifest;
    const module = labModuleOf(folder, manifest);
    // Without the reference, not even a forbidden import can show anything of it.
    const { [`/chapters/${module}.ts`]: reference = '', ...others } = project;
    const specifier = `#${module}.js`;
    const importers = Object.entries(others)
      .filter(([path, text]) => !path.startsWith('/labs/') && isImporter(text, specifier))
      .map(([path]) => path)
      .sort();
    const [learnerFile, starterFile] = [`/labs/${folder}/${file}`, `/labs/${folder}/starter/${file}`];
    this.files = { root: '', learnerFile, starterFile, importers, reference };

    const { system, options } = openProject({ ...others, [starterFile]: starter, [learnerFile]: '' });
    const labOptions = { ...options, customConditions: [`lab-${folder.slice(0, 2)}`] };
    const host = createVirtualLanguageServiceHost(system, rootFilesOf(this.files), labOptions, ts).languageServiceHost;
    this.service = ts.createLanguageService(
      {
        ...host,
        // The library's own way to update a file parses it twice, and loses a file that is empty.
        // A counter as the version would collide between services that share a registry.
        getProjectVersion: () => this.text,
        getScriptVersion: (path) => (path === learnerFile ? this.text : '0'),
        getScriptSnapshot: (path) =>
          path === learnerFile ? ts.ScriptSnapshot.fromString(this.text) : host.getScriptSnapshot(path),
      },
      registry,
    );
  }

  check(text: string): TypeViolation | null {
    return rules.check({ ...this.files, text }, () => this.programWith(text));
  }

  diagnose(text: string): readonly TypeProblem[] {
    const { root, learnerFile } = this.files;
    return (
      rules.checkUsages({ ...this.files, text })?.problems ??
      diagnosticsOf(this.programWith(text), learnerFile).map((diagnostic) => rules.toProblem(diagnostic, root))
    );
  }

  hover(text: string, position: number): Hover | null {
    const info = this.serviceWith(text).getQuickInfoAtPosition(this.files.learnerFile, position);
    if (info === undefined) return null;
    return { from: info.textSpan.start, to: ts.textSpanEnd(info.textSpan), ...toDescription(info) };
  }

  complete(text: string, position: number): readonly Suggestion[] {
    const completions = this.serviceWith(text).getCompletionsAtPosition(this.files.learnerFile, position, {});
    return (completions?.entries ?? []).map(({ name, kind, sortText }) => ({
      name,
      kind,
      // The sort text of a deprecated name starts with a letter.
      rank: Number.parseInt(sortText, 10) || 99,
    }));
  }

  describe(text: string, position: number, name: string): Description | null {
    const details = this.serviceWith(text).getCompletionEntryDetails(
      this.files.learnerFile,
      position,
      name,
      undefined,
      undefined,
      undefined,
      undefined,
    );
    return details === undefined ? null : toDescription(details);
  }

  private serviceWith(text: string): ts.LanguageService {
    this.text = text;
    return this.service;
  }

  private programWith(text: string): ts.Program {
    return this.serviceWith(text).getProgram() as ts.Program;
  }
}

function toDescription({
  displayParts,
  documentation,
  tags = [],
}: ts.QuickInfo | ts.CompletionEntryDetails): Description {
  const shownTags = tags
    .filter(({ name }) => !HIDDEN_TAGS.includes(name))
    .map(({ name, text }) => `@${name} ${ts.displayPartsToString(text)}`);
  return {
    signature: ts.displayPartsToString(displayParts),
    documentation: [ts.displayPartsToString(documentation), ...shownTags].map(unwrap).join('\n').trim(),
  };
}

/** A tooltip is narrower than a source file, so it wraps the paragraphs itself. List items and code keep their lines. */
const unwrap = (text: string): string =>
  text
    .split(/(```[\s\S]*?```)/)
    .map((part, index) => (index % 2 === 1 ? part : part.replace(/(?<=\S)\n {0,3}(?!- |\d+\. |\|)(?=\S)/g, ' ')))
    .join('');
