import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'The Jute compiler',
  goal: 'Write a recursive descent parser, and a code generator that turns each type into the calls that write and read it.',
  file: 'jute-compiler.ts',
  effortMinutes: [60, 120],
  after: ['04'],
  points: 31,
  dataDirectories: ['05-jute/zookeeper', '05-jute/records'],
  generatesCode: true,
  gaps: [
    {
      id: '05.1',
      title: 'Parse types',
      hints: [
        '`peek` returns the next token without consuming it, and its kind tells you which of the four forms follows. `expect` consumes a token or throws a syntax error.',
        "For a primitive type, the token's kind is the type's name. Remember to consume the token. If a token cannot start a type, throw the error that `tokens.unexpected` creates.",
        'Any type can appear between < and >, so call the method recursively. Nested vectors and maps then need no extra code.',
        "Parse a map's key like any other type, then validate it. Save its first token beforehand, so that you can report the error there.",
      ],
    },
    {
      id: '05.2',
      title: 'Resolve record names',
      hints: [
        '`expectDottedName` consumes the whole name. `qualifiedName({ module, name })` adds the module to an unqualified name.',
        'Look up exactly one name. Two modules may each have a class Worker, and a plain Worker refers to the one in the current module.',
        'The error is reported at the first token of the name, so save that token before you consume the name.',
      ],
    },
    {
      id: '05.3',
      title: 'Parse fields and classes',
      hints: [
        'Translate the grammar rule token by token: one `expect` for each token, and a loop that parses fields until the next token is }.',
        "Tokens carry comments: `commentBefore` holds the lines above, and `commentAfter` the trailing comment on the same line. A class's comment is before its first token. A field's comment is before its first token, after its semicolon, or both.",
        '`symbols.add` makes a class visible to everything that is parsed afterward. If you call it before parsing the fields, a class can contain itself.',
        "To detect a duplicate field name, compare it with all the fields parsed so far. `tokens.error` accepts a field as the error's position.",
      ],
    },
    {
      id: '05.4',
      title: 'Generate write calls',
      hints: [
        'Use `fieldType` as a model: it has four cases and recurses into nested types. Your function returns a call instead of a descriptor.',
        '`writeVector` takes a function that writes one element, so pass `writeUstring` without calling it. `elementFunction` returns its name. For a record, it is `Id.write`.',
        'For a nested vector, the element function is `(a, value) => …`. Its body is the same kind of call again, with `a` as the archive and `value` as the value, so write a recursive helper that takes both names as parameters.',
        "`archiveMethod` needs the field's name, because a long named ctime is a number and one named zxid is a bigint. An element has no name.",
      ],
    },
    {
      id: '05.5',
      title: 'Generate read calls',
      hints: [
        'There are the same four cases as for writing, but the result is an expression that takes no value argument.',
        '`archive.readVector(readUstring)` passes a function. `archive.readVector(readUstring(archive))` would read an element before the count.',
        'Only a field can be a Zxid or a SessionId, because only a field has a name. `brandOf` returns the branded type, or null.',
      ],
    },
  ],
});
