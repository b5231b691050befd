/**
 * The import layers, as listed in ARCHITECTURE.md. A file imports from its own layer and from lower ones, so that each
 * chapter can be read, tested and simulated without the code built on top of it.
 *
 * Each rule's comment is shown with its violations and says how to fix them.
 */

/** Lowest first. A folder is a chapter number or a path below chapters/. */
const BASE_LAYERS = [
  { name: 'world', folders: ['00', 'runtime', 'security/tls'] },
  { name: 'wire', folders: ['04', '05', '06', 'security/sasl'] },
];
const SERVER_LAYERS = [
  ...BASE_LAYERS,
  { name: 'state', folders: ['01', '02', '03'] },
  { name: 'storage', folders: ['20', '32', '27'] },
  { name: 'sessions', folders: ['09', '11'] },
  { name: 'request-processors', folders: ['12'] },
  { name: 'standalone-server', folders: ['07'] },
  { name: 'quorums', folders: ['14'] },
  { name: 'membership', folders: ['25'] },
  { name: 'leader-election', folders: ['15'] },
  { name: 'zab', folders: ['29'] },
  { name: 'pending-txns', folders: ['31'] },
  { name: 'synchronization', folders: ['16'] },
  { name: 'follower', folders: ['18'] },
  { name: 'leader', folders: ['17'] },
  { name: 'observer', folders: ['19'] },
  { name: 'quorum-peer', folders: ['08'] },
  { name: 'monitoring', folders: ['26'] },
];
/** The client shares only the base layers with the server, so it works with any ZooKeeper. */
const CLIENT_LAYERS = [
  ...BASE_LAYERS,
  { name: 'client', folders: ['10'] },
  { name: 'curator', folders: ['13'] },
  { name: 'recipes', folders: ['21', '22', '23', '24'] },
];
/** Other protocols, which exist only to be compared with Zab in the simulator. */
const THEORY_LAYERS = [...BASE_LAYERS, { name: 'theory', folders: ['28', '30', '33'] }];

const TESTS = ['\\.test\\.ts$', '^tests/'];
/** Code that assembles the layers into a program, and so may import all of them. */
const COMPOSITION_ROOTS = [
  '^chapters/commands/',
  '^chapters/(index|client|zoowalk)\\.node\\.ts$',
  // The book's first program uses the client, as a reader's program would.
  '^chapters/00-[^/]+/payout-worker\\.ts$',
  // The capstone lab assembles a server around the student's Zab.
  '^chapters/33-[^/]+/(capstone/|zab\\.ts$)',
  ...TESTS,
];

const filesIn = (folders) => `^chapters/(${folders.join('|')})[-/]`;

function layerRule(layers, index) {
  const { name, folders } = layers[index];
  const allowed = layers.slice(0, index + 1).flatMap((layer) => layer.folders);
  return {
    name: `layer-${name}`,
    severity: 'error',
    comment:
      `Files in ${folders.join(', ')} may import only from ${allowed.join(', ')}. Move the shared code to a lower ` +
      'layer, or declare an interface here and pass in its implementation where the program is assembled.',
    from: { path: filesIn(folders), pathNot: COMPOSITION_ROOTS },
    // Imports of tests have their own rule.
    to: { path: '^chapters/', pathNot: [filesIn(allowed), ...TESTS] },
  };
}

const layerRules = (layers, firstIndex) => layers.map((_, index) => layerRule(layers, index)).slice(firstIndex);

export default {
  forbidden: [
    ...layerRules(SERVER_LAYERS, 0),
    ...layerRules(CLIENT_LAYERS, BASE_LAYERS.length),
    ...layerRules(THEORY_LAYERS, BASE_LAYERS.length),
    {
      name: 'simulated-world',
      severity: 'error',
      comment: 'The simulated World knows nothing of ZooKeeper. Move what does into simulator/cluster.',
      from: { path: '^simulator/world/', pathNot: TESTS },
      to: { path: '^(chapters|simulator)/', pathNot: ['^simulator/world/', filesIn(BASE_LAYERS[0].folders), ...TESTS] },
    },
    {
      name: 'no-cycles',
      severity: 'error',
      comment:
        'These files form an import cycle (type imports count). Move what they share into its own file, or declare ' +
        'the interface in the file that needs it.',
      from: {},
      to: { circular: true },
    },
    {
      name: 'node-files-from-roots-only',
      severity: 'error',
      comment:
        'A *.node.ts file uses Node.js, which the simulator and the browser do not have. Use the World instead. Only ' +
        'tests and other *.node.ts files may import it.',
      from: { path: '^(chapters|simulator)/', pathNot: ['\\.node\\.ts$', ...TESTS] },
      to: { path: '\\.node\\.ts$' },
    },
    {
      name: 'tests-stay-out',
      severity: 'error',
      comment: 'Only tests may import a test or anything in tests/. Move what the program needs out of them.',
      from: { path: '^(chapters|simulator)/', pathNot: TESTS },
      to: { path: TESTS },
    },
    {
      name: 'chapters-stand-alone',
      severity: 'error',
      comment:
        'chapters/ is the implementation, and only its tests may import from outside. Move the code into chapters/.',
      from: { path: '^chapters/', pathNot: TESTS },
      to: { path: '^(bench|labs|scripts|simulator|solutions|traces)/' },
    },
    {
      name: 'simulator-needs-chapters-only',
      severity: 'error',
      comment:
        'The site and the labs build on the simulator, so it imports only chapters/. Move the code into simulator/.',
      from: { path: '^simulator/', pathNot: TESTS },
      to: { path: '^(bench|labs|scripts|solutions|traces)/' },
    },
    {
      name: 'imports-resolve',
      severity: 'error',
      comment: 'No such file or package. Import chapters as #NN-name/file.js; run npm install for a missing package.',
      // The site's packages may not be installed, and its own type check finds a wrong import.
      from: { pathNot: '^site/' },
      to: { couldNotResolve: true },
    },
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    webpackConfig: { fileName: 'scripts/site/aliases.cjs' },
    doNotFollow: { path: 'node_modules' },
    // Of a lab's folder, only the manifest and the checks: a learner's unfinished file must not fail the tests.
    exclude: { path: ['^(dist|coverage)/', '^labs/\\.', '^labs/\\d\\d-[^/]+/(?!lab\\.ts|grade)'] },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['types', 'import', 'node', 'default'],
      extensions: ['.ts', '.tsx', '.js', '.json'],
    },
  },
};
