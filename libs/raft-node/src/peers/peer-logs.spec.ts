import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { nodeLogDisk } from '../wal/node-log-disk.ts';
import { PeerLogFile } from './peer-logs.ts';

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ringwatch-peer-logs-'));
});

afterEach(() => rmSync(folder, { recursive: true }));

function open(): PeerLogFile {
  return new PeerLogFile(nodeLogDisk, folder, (fault) => expect(fault).toBeUndefined());
}

describe('the file of peer log ids', () => {
  test('survives a restart', () => {
    const logs = open();
    expect(logs.of(2)).toBeUndefined();
    logs.learn(2, 'a'.repeat(32));
    logs.learn(3, 'b'.repeat(32));
    expect([open().of(2), open().of(3), open().of(4)]).toEqual(['a'.repeat(32), 'b'.repeat(32), undefined]);
  });

  test.each(['', '{', '[]x', '{"0":"aa"}', '{"2":7}', '{"2":"short"}'])(
    'is reported as corrupt if it contains %j',
    (text) => {
      writeFileSync(join(folder, 'peer-logs.json'), text);
      expect(open).toThrow(expect.objectContaining({ code: 'data_loss', reason: 'peer_logs_corrupt' }));
    },
  );
});
