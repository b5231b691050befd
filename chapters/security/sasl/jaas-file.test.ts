import { describe, expect, test } from 'vitest';
import { credentialsOf, JaasError, parseJaasFile, usersOf } from '#security/sasl/jaas-file.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule';
const parse = (text: string) => parseJaasFile(text, 'jaas.conf');
const optionsOf = (text: string) => parse(`Server { ${MODULE} required ${text}; };`).get('Server') ?? [];
const failureOf = (run: () => unknown): string => {
  try {
    run();
    return 'no failure';
  } catch (error) {
    if (!(error instanceof JaasError)) throw error;
    return error.message;
  }
};

test('a file has sections, these have login modules, and these have options', () => {
  const file = parse(`
    // for the server
    Server {
      ${MODULE} required user_bob="secret"
        user_alice=wonderland;
      ${MODULE} OPTIONAL "user_carol"="\\"x\\"\\t\\101";
    }; /* for
    clients */ Client { ${MODULE} required username="bob" password="se;cret"; };
    Nobody { };
  `);
  expect([...file.keys()]).toEqual(['Server', 'Client', 'Nobody']);
  expect([...usersOf(file.get('Server') ?? [])]).toEqual([
    ['bob', 'secret'],
    ['alice', 'wonderland'],
    ['carol', '"x"\tA'],
  ]);
  expect(credentialsOf(file.get('Client') ?? [])).toEqual({ username: 'bob', password: 'se;cret' });
  expect(file.get('Server')?.map(({ location }) => location)).toEqual(['jaas.conf, line 4', 'jaas.conf, line 6']);
  expect(parse('').size).toBe(0);
});

test('a value can stand for a property', () => {
  const text = `Server { ${MODULE} required user_bob="<\${bob}>\${/}" user_al="\${{bob}}" user_x="$x\${"; };`;
  const users = usersOf(
    parseJaasFile(text, 'jaas.conf', (name) => (name === 'bob' ? 'hidden' : undefined)).get('Server') ?? [],
  );
  expect([...users.values()]).toEqual(['<hidden>/', `\${{bob}}`, `$x\${`]);
});

describe('an error says where, and how to mend it, and never what stands there', () => {
  const SECRET = 'TOPSECRET';
  test.each([
    [`Server {\n ${MODULE} required\n user_bob "${SECRET}";\n};`, 3, 'there must be = behind the name of an option'],
    [`Server {\n ${MODULE} required user_bob="a"${SECRET}"b";\n};`, 2, 'there must be = behind the name of an option'],
    [
      `Server {\n ${MODULE} required user_bob="${SECRET}\n;\n};`,
      2,
      'a text in quotes ends in another line, or not at all',
    ],
    [
      `Server {\n ${MODULE} required user_bob='${SECRET}';\n};`,
      2,
      'a text has double quotes around it, not single ones',
    ],
    [`Server {\n ${MODULE} required user_bob=1${SECRET};\n};`, 2, 'or begins with a digit, has to be in quotes'],
    [`# ${SECRET}\nServer { };`, 1, 'a comment begins with //, not with #'],
    [`/* ${SECRET}`, 1, 'a comment begins with // or ends with */'],
    [
      `Server {\n ${MODULE} required user_bob="${SECRET}"\n};`,
      3,
      'there must be NAME="value", or ; at the end of the options',
    ],
    [
      `Server {\n ${MODULE} required user_bob="${SECRET}";\n}`,
      3,
      'the file ends where there must be ; behind the } of a section',
    ],
    [
      `Server {\n ${MODULE} user_bob="${SECRET}";\n};`,
      2,
      'behind a login module stands required, requisite, sufficient, optional',
    ],
    [`Server { };\nServer { };`, 2, 'there is another section of this name before'],
    [
      `Server {\n ${MODULE} required user_bob="\${${SECRET}}";\n};`,
      2,
      `a value has \${NAME} in it, which stands for -DNAME=…`,
    ],
  ])('%j', (text, line, message) => {
    const failure = failureOf(() => parse(text));
    expect(failure).toMatch(new RegExp(`^jaas\\.conf, line ${line}: `));
    expect(failure).toContain(message);
    expect(failure).not.toContain(SECRET);
  });

  test('for Kerberos, what there is instead', () => {
    const kerberos = parse(
      'Server {\n com.sun.security.auth.module.Krb5LoginModule required keyTab="/k" useKeyTab=true;\n};',
    );
    expect(failureOf(() => usersOf(kerberos.get('Server') ?? []))).toBe(
      `jaas.conf, line 2: Kerberos (GSSAPI) is not spoken here. Use ${MODULE} with passwords, or TLS with certificates`,
    );
  });

  test('for a client that does not say who it is', () => {
    expect(failureOf(() => credentialsOf(optionsOf(`username="${SECRET}"`)))).toBe(
      'jaas.conf, line 1: who logs in needs username="…" and password="…"',
    );
  });
});

test('whatever the text, it is read or refused', () => {
  const random = new SeededRandom(3);
  const pieces = [
    'Server',
    ' ',
    '\n',
    '{',
    '}',
    ';',
    '=',
    '"',
    '\\',
    '//',
    '/*',
    '*/',
    '${',
    '}',
    'required',
    MODULE,
    '\u0000',
    'é',
    '1',
  ];
  const outcomes = new Set<string>();
  for (let i = 0; i < 4000; i++) {
    const noise = Array.from({ length: random.integer(9) }, () => pieces[random.integer(pieces.length)]);
    const [head, tail] = [noise.slice(0, 4).join(''), noise.slice(4).join('')];
    outcomes.add(failureOf(() => parse(`Server { ${MODULE} required ${head}a="b"; ${tail}};`)).replace(/.*?: /s, ''));
  }
  expect(outcomes).toContain('no failure');
  expect(outcomes.size).toBeGreaterThan(10);
});
