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

test('parses sections, their login modules and the modules’ options', () => {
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

test('expands system properties in values', () => {
  const text = `Server { ${MODULE} required user_bob="<\${bob}>\${/}" user_al="\${{bob}}" user_x="$x\${"; };`;
  const users = usersOf(
    parseJaasFile(text, 'jaas.conf', (name) => (name === 'bob' ? 'hidden' : undefined)).get('Server') ?? [],
  );
  expect([...users.values()]).toEqual(['<hidden>/', `\${{bob}}`, `$x\${`]);
});

describe('an error gives the line and the fix, and never quotes the file', () => {
  const SECRET = 'TOPSECRET';
  test.each([
    [`Server {\n ${MODULE} required\n user_bob "${SECRET}";\n};`, 3, 'expected = after the option name'],
    [`Server {\n ${MODULE} required user_bob="a"${SECRET}"b";\n};`, 2, 'expected = after the option name'],
    [`Server {\n ${MODULE} required user_bob="${SECRET}\n;\n};`, 2, 'unterminated string; close it on the same line'],
    [`Server {\n ${MODULE} required user_bob='${SECRET}';\n};`, 2, 'strings need double quotes, not single quotes'],
    [`Server {\n ${MODULE} required user_bob=1${SECRET};\n};`, 2, 'must be quoted if it starts with a digit'],
    [`# ${SECRET}\nServer { };`, 1, 'comments start with //, not #'],
    [`/* ${SECRET}`, 1, 'a comment must start with // or end with */'],
    [`Server {\n ${MODULE} required user_bob="${SECRET}"\n};`, 3, 'expected NAME="value", or ; after the last option'],
    [
      `Server {\n ${MODULE} required user_bob="${SECRET}";\n}`,
      3,
      "expected ; after the section's closing }, but the file ends",
    ],
    [
      `Server {\n ${MODULE} user_bob="${SECRET}";\n};`,
      2,
      'the flag after the login module must be one of required, requisite, sufficient, optional',
    ],
    [`Server { };\nServer { };`, 2, 'duplicate section name'],
    [
      `Server {\n ${MODULE} required user_bob="\${${SECRET}}";\n};`,
      2,
      `a value refers to \${NAME}, but that property is not set; pass -DNAME=…`,
    ],
  ])('%j', (text, line, message) => {
    const failure = failureOf(() => parse(text));
    expect(failure).toMatch(new RegExp(`^jaas\\.conf, line ${line}: `));
    expect(failure).toContain(message);
    expect(failure).not.toContain(SECRET);
  });

  test('for Kerberos, it names the supported alternatives', () => {
    const kerberos = parse(
      'Server {\n com.sun.security.auth.module.Krb5LoginModule required keyTab="/k" useKeyTab=true;\n};',
    );
    expect(failureOf(() => usersOf(kerberos.get('Server') ?? []))).toBe(
      `jaas.conf, line 2: Kerberos (GSSAPI) is not supported. Use ${MODULE} with passwords, or TLS with certificates`,
    );
  });

  test('for incomplete client credentials, it names the required options', () => {
    expect(failureOf(() => credentialsOf(optionsOf(`username="${SECRET}"`)))).toBe(
      'jaas.conf, line 1: the login module needs username="…" and password="…"',
    );
  });
});

test.each([
  'org.apache.kafka.common.security.plain.PlainLoginModule',
  'org.apache.kafka.common.security.scram.ScramLoginModule',
  'com.example.CustomLoginModule',
])('reads the users and credentials of %s', (module) => {
  const text = `Any { com.example.Audit optional; ${module} required username="a" password="b" user_c="d"; };`;
  const modules = parse(text).get('Any') ?? [];
  expect([...usersOf(modules)]).toEqual([['c', 'd']]);
  expect(credentialsOf(modules)).toEqual({ username: 'a', password: 'b' });
});

test('random input either parses or fails with a JaasError', () => {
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
