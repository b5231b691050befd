import { describe, expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { Chroot } from '#10-client-cnxn/requests/chroot.js';
import { proves } from '#tests/harness/proves.js';

describe('a chroot', () => {
  const chroot = new Chroot('/app/x');

  test.each([
    ['/', '/app/x'],
    ['/a', '/app/x/a'],
    ['/a/b', '/app/x/a/b'],
  ])('maps client path %s to server path %s and back', (client, server) => {
    expect(chroot.toServer(client)).toBe(server);
    expect(chroot.toClient(server)).toBe(client);
    proves('CL-04');
  });

  test.each(['/zookeeper/config', '/app', '/app/xy', '/'])(
    'leaves %s unchanged because it is outside the chroot',
    (path) => {
      expect(chroot.toClient(path)).toBe(path);
    },
  );

  test('places a sequential create of / inside the chroot', () => {
    expect(chroot.toServerForCreate('/', CreateMode.persistentSequential)).toBe('/app/x/');
    expect(chroot.toServerForCreate('/', CreateMode.persistent)).toBe('/app/x');
    expect(chroot.toServerForCreate('/n-', CreateMode.ephemeralSequential)).toBe('/app/x/n-');
  });

  test('leaves paths unchanged when it is empty', () => {
    const none = new Chroot('');
    for (const path of ['/', '/a', '/a/b']) expect([none.toServer(path), none.toClient(path)]).toEqual([path, path]);
  });
});
