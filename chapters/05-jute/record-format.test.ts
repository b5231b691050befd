/** The expected strings are the output of Apache's `toString()` for the same records. */
import { Buffer } from 'node:buffer';
import { describe, expect, it } from 'vitest';
import type { FieldType, RecordType } from '#04-serialization/record-type.js';
import { formatRecord } from '#05-jute/record-format.js';
import { ACL, Stat } from '#05-jute/records/data.js';
import { CreateRequest, GetChildrenResponse, SetDataRequest, WhoAmIResponse } from '#05-jute/records/proto.js';
import { TxnHeader } from '#05-jute/records/txn.js';
import { sessionId, zxid } from '#06-network-protocol/ids.js';
import { proves } from '#tests/harness/proves.js';

/** Formats a single value by wrapping it in a record with one field. */
function formatSingleValue(type: FieldType, value: unknown): string {
  const fields = [{ name: 'value', type }];
  const line = formatRecord({ name: 'One', fields } as unknown as RecordType<unknown>, { value });
  expect(line.endsWith('\n')).toBe(true);
  return line.slice(0, -1);
}

describe('the text format of a record (JU-07)', () => {
  it('separates fields with commas and ends with a newline', () => {
    const header: TxnHeader = { clientId: sessionId(-1n), cxid: 1, zxid: zxid(2n ** 63n - 1n), time: 4, type: -10 };
    expect(formatRecord(TxnHeader, header)).toBe('-1,1,9223372036854775807,4,-10\n');
  });

  it('puts braces around a nested record', () => {
    expect(formatRecord(ACL, { perms: 31, id: { scheme: 'world', id: 'anyone' } })).toBe("31,s{'world,'anyone}\n");
  });

  it('puts braces around each record in a vector', () => {
    const clientInfo = [
      { authScheme: 'ip', user: '::1' },
      { authScheme: 'digest', user: null },
    ];
    expect(formatRecord(WhoAmIResponse, { clientInfo })).toBe("v{s{'ip,'::1},s{'digest,}}\n");
  });

  it('does not distinguish null from empty, except for strings', () => {
    expect(formatRecord(CreateRequest, { path: null, data: null, acl: null, flags: 0 })).toBe(',,v{},0\n');
    expect(formatRecord(CreateRequest, { path: '', data: Buffer.alloc(0), acl: [], flags: 0 })).toBe("',,v{},0\n");
  });

  it('formats each string in a vector separately', () => {
    expect(formatRecord(GetChildrenResponse, { children: ['a', null, ''] })).toBe("v{'a,,'}\n");
  });

  it('escapes delimiters and line breaks in strings', () => {
    proves('JU-07');
    const path = '\0\n\r,}%{\t é😀';
    expect(formatRecord(SetDataRequest, { path, data: null, version: 0 })).toBe("'%00%0A%0D%2C%7D%25{\t é😀,,0\n");
  });

  it('prints bytes without zero padding, and sign-extends those above 127', () => {
    const data = Buffer.from([0x00, 0x0f, 0x10, 0x7f, 0x80, 0xff]);
    expect(formatRecord(SetDataRequest, { path: null, data, version: 0 })).toBe(',#0f107fffffff80ffffffff,0\n');
  });

  it('prints every field of a Stat', () => {
    const stat: Stat = {
      czxid: zxid(1n),
      mzxid: zxid(2n),
      ctime: 1_700_000_000_000,
      mtime: 0,
      version: 5,
      cversion: 6,
      aversion: 7,
      ephemeralOwner: sessionId(0x0100_0000_0000_0000n),
      dataLength: 9,
      numChildren: 10,
      pzxid: zxid(11n),
    };
    expect(formatRecord(Stat, stat)).toBe('1,2,1700000000000,0,5,6,7,72057594037927936,9,10,11\n');
  });
});

describe('the text format of other types', () => {
  it('prints a boolean as T or F, and a byte in decimal', () => {
    expect([
      formatSingleValue('boolean', true),
      formatSingleValue('boolean', false),
      formatSingleValue('byte', -128),
    ]).toEqual(['T', 'F', '-128']);
  });

  it('prints a map in key order', () => {
    const map = new Map([
      ['b', 1],
      ['a', 2],
    ]);
    expect(formatSingleValue({ map: ['ustring', 'int'] }, map)).toBe("m{'a,2,'b,1}");
    expect(formatSingleValue({ map: ['ustring', 'int'] }, new Map())).toBe('m{}');
  });

  it.each([
    [0, '0.0'],
    [-0, '-0.0'],
    [1, '1.0'],
    [-12.44, '-12.44'],
    [0.001, '0.001'],
    [0.00012, '1.2E-4'],
    [9_999_999, '9999999.0'],
    [10_000_000, '1.0E7'],
    [-1.5e300, '-1.5E300'],
    [Number.MIN_VALUE, '4.9E-324'],
    [Number.NaN, 'NaN'],
    [Number.NEGATIVE_INFINITY, '-Infinity'],
  ])('prints the double %d as Java does', (value, expected) => {
    expect(formatSingleValue('double', value)).toBe(expected);
  });

  it('prints a float after widening it to a double', () => {
    expect(formatSingleValue('float', 0.1)).toBe('0.10000000149011612');
  });
});
