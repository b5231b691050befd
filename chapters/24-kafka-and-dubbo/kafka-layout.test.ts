/** Compares our encodings with the data that a three-broker Kafka 3.9.1 cluster stored in ZooKeeper. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import {
  decodeEpoch,
  decodePartitionState,
  decodeReplicas,
  encodeBroker,
  encodeController,
  encodePartitionState,
  encodeTopic,
} from '#24-kafka-and-dubbo/kafka-layout.js';
import { proves } from '#tests/harness/proves.js';

const BROKER =
  '{"features":{},"listener_security_protocol_map":{"PLAINTEXT":"PLAINTEXT"},"endpoints":["PLAINTEXT://127.0.0.1:9092"],"jmx_port":-1,"port":9092,"host":"127.0.0.1","version":5,"timestamp":"1797977600321"}';
const CONTROLLER = '{"version":2,"brokerid":1,"timestamp":"1797977601862","kraftControllerEpoch":-1}';
const TOPIC =
  '{"partitions":{"0":[3,1,2],"1":[1,2,3],"2":[2,3,1]},"topic_id":"ltge3IQnRCK71X43Mmf_Vg","adding_replicas":{},"removing_replicas":{},"version":3}';
const STATE = '{"controller_epoch":2,"leader":3,"version":1,"leader_epoch":1,"isr":[3,2]}';

test("broker, controller and partition state nodes match Kafka's encoding", () => {
  proves('KD-01');
  expect(JSON.parse(encodeBroker({ host: '127.0.0.1', port: 9092 }, 1797977600321))).toEqual(JSON.parse(BROKER));
  expect(JSON.parse(encodeController(1, 1797977601862))).toEqual(JSON.parse(CONTROLLER));
  proves('KD-03');
  const state = { leader: 3, leaderEpoch: 1, inSync: [3, 2], controllerEpoch: 2 };
  expect(encodePartitionState(state)).toBe(STATE);
  expect(decodePartitionState(Buffer.from(STATE))).toEqual(state);
});

test('the replica assignment is decoded from every version of the topic node', () => {
  proves('KD-02');
  const replicas = [
    [3, 1, 2],
    [1, 2, 3],
    [2, 3, 1],
  ];
  for (const json of [
    TOPIC,
    encodeTopic(replicas),
    '{"version":1,"partitions":{"2":[2,3,1],"0":[3,1,2],"1":[1,2,3]}}',
  ]) {
    expect(decodeReplicas(Buffer.from(json))).toEqual(new Map(replicas.entries()));
  }
});

test('malformed data is rejected', () => {
  for (const text of [
    '',
    '{',
    'null',
    '[]',
    '7',
    '{"leader":1}',
    STATE.replace('[3,2]', '"3"'),
    STATE.replace('3', '-2'),
  ]) {
    expect(decodePartitionState(Buffer.from(text))).toBeNull();
    expect(decodeReplicas(Buffer.from(text)).size).toBe(0);
  }
  expect(decodePartitionState(null)).toBeNull();
  expect(decodeReplicas(Buffer.from('{"partitions":{"x":[1],"0":["1"],"1":[2]}}'))).toEqual(new Map([[1, [2]]]));
  for (const text of ['', 'x', '-1', '1.5'])
    expect(() => decodeEpoch(Buffer.from(text))).toThrow('does not contain a number');
  expect(decodeEpoch(Buffer.from('7'))).toBe(7);
});
