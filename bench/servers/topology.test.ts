import { expect, test } from 'vitest';
import { formatTopology, parseTopologies, rolesOf } from './topology.js';

test('a list of ensembles is read, and each is called as it was written', () => {
  const layouts = parseTopologies('1,3, 3+10');
  expect(layouts).toEqual([
    { voters: 1, observers: 0 },
    { voters: 3, observers: 0 },
    { voters: 3, observers: 10 },
  ]);
  expect(layouts.map(formatTopology)).toEqual(['1', '3', '3+10']);
});

test('a layout offers only the roles that its servers have', () => {
  expect(parseTopologies('1,3,3+1,1+1').map(rolesOf)).toEqual([
    [],
    ['leader', 'follower'],
    ['leader', 'follower', 'observer'],
    ['leader', 'observer'],
  ]);
});

test.each(['', '0', '10', '3+', '+3', '3+21', '3-1', '3,,5', '3.5'])('"%s" is none', (text) => {
  expect(() => parseTopologies(text)).toThrow(/write how many servers vote, up to 9/);
});
