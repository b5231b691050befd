import { Buffer } from 'node:buffer';
import forge from 'node-forge';
import { expect, test } from 'vitest';
import { decryptRc2 } from '#security/tls/rc2.node.js';

test.each([0, 1, 1016, 1023, 1024, 1025, 3000])('decrypts %i bytes across chunk boundaries', (sizeBytes) => {
  const [key, iv] = ['5 key', '8-byte v'];
  const plaintext = Buffer.from(Array.from({ length: sizeBytes }, (_, index) => index % 251));
  const cipher = forge.rc2.createEncryptionCipher(key, 40);
  cipher.start(iv);
  cipher.update(forge.util.createBuffer(plaintext.toString('latin1')));
  cipher.finish();
  const encrypted = Buffer.from(cipher.output.getBytes(), 'latin1');
  expect(decryptRc2(Buffer.from(key), Buffer.from(iv), encrypted)).toEqual(plaintext);
});
