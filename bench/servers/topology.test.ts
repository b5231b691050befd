import { expect, test } from 'vitest';
import { formatTopology, parseTopologies, rolesOf } from './topology.js';

test('parseTopologies parses a list, and formatTopology round-trips each entry', () => {
  const layouts = parseTopologies('1,3, 3+10');
  expect(layouts).toEqual([
    { voters: 1, observers: 0 },
    { voters: 3, observers: 0 },
    { voters: 3, observers: 10 },
  ]);
  expect(layouts.map(formatTopology)).toEqual(['1', '3', '3+10']);
});

test('rolesOf returns only the roles that exist in a topology', () => {
  expect(parseTopologies('1,3,3+1,1+1').map(rolesOf)).toEqual([
    [],
    ['leader', 'follower'],
    ['leader', 'follower', 'observer'],
    ['leader', 'observer'],
  ]);
});

test.each(['', '0', '10', '3+', '+3', '3+21', '3-1', '3,,5', '3.5'])('parseTopologies rejects "%s"', (text) => {
  expect(() => parseTopologies(text)).toThrow(/expected voters \(1 to 9\)/);
});
