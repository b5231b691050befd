import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { projectPath } from '#tests/harness/project-files.node.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { APPLICATIONS, artifactVersion, mainJars, mavenProject } from '#tests/peers/jars.node.js';
import { OUR_VERSION } from '#tests/peers/versions.js';

const home = suiteDirectory();
mkdirSync(join(home, 'lib'));
for (const name of ['jline-2.14.6.jar', 'slf4j-1.7.30.LICENSE.txt', 'slf4j-api-1.7.30.jar', 'zookeeper-3.8.4.jar']) {
  writeFileSync(join(home, 'lib', name), '');
}

test("a distribution replaces Maven's ZooKeeper and logger", () => {
  const jars = mainJars(home);
  const names = jars.map((jar) => basename(jar)).filter((name) => /^(jline|slf4j|zookeeper)/.test(name));
  expect(names).toEqual(['slf4j-api-1.7.30.jar', 'zookeeper-3.8.4.jar']);
  expect(artifactVersion('zookeeper', jars)).toBe('3.8.4');
});

test('a wrong ZOOWALK_APACHE_HOME is an error that says how to fix it', () => {
  for (const path of [join(home, 'lib'), join(home, 'missing'), join(home, 'lib', 'zookeeper-3.8.4.jar')]) {
    expect(() => mainJars(path)).toThrow('Set it to an unpacked apache-zookeeper-VERSION-bin.tar.gz');
  }
});

test('the POMs pin the release that Zoowalk follows, and the versions that CONTRIBUTING.md lists', () => {
  const poms = [undefined, ...APPLICATIONS].map((application) => readFileSync(mavenProject(application).pomFile));
  const pinned = poms.join('').match(/(?<=\.version>)[\d.]+/g);
  const page = readFileSync(projectPath('CONTRIBUTING.md'), 'utf8');
  expect(pinned?.[0]).toBe(OUR_VERSION);
  expect(page.match(/(?<=^\| (?:Apache ZooKeeper|Curator|Apache Kafka|Apache Dubbo) )[\d.]+/gm)).toEqual(pinned);
});
