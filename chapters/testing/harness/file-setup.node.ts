/** Seeds fast-check before each test file. */
import fc from 'fast-check';
import { testSeed } from '#testing/harness/test-seed.node.js';

fc.configureGlobal({ seed: testSeed });
