/**
 * Records the log id that each peer presented on first contact. The record is persisted, because otherwise a
 * node that lost its disk would be accepted again once all of its peers had restarted.
 *
 *     file   JSON: {"2": "32 hex digits", …}, by node id
 */
import { assert, Fault } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import type { LogDisk } from '../wal/log-disk.ts';

export interface PeerLogs {
  /** Returns the recorded log id of a peer, or undefined if the peer has never connected. */
  of(peer: NodeId): string | undefined;
  learn(peer: NodeId, logId: string): void;
}

export class MemoryPeerLogs implements PeerLogs {
  readonly #logs = new Map<NodeId, string>();

  of(peer: NodeId): string | undefined {
    return this.#logs.get(peer);
  }

  learn(peer: NodeId, logId: string): void {
    this.#logs.set(peer, logId);
  }
}

const NAME = 'peer-logs.json';
const LOG_ID = /^[\da-f]{32}$/;

export class PeerLogFile implements PeerLogs {
  readonly #disk: LogDisk;
  readonly #folder: string;
  readonly #onFault: (fault: Fault) => void;
  readonly #logs: Map<NodeId, string>;

  /**
   * @param onFault called if a new log id cannot be persisted. The id still applies until the process exits.
   * @throws {Fault} `data_loss`, reason `peer_logs_corrupt`, if the file is corrupt.
   */
  constructor(disk: LogDisk, folder: string, onFault: (fault: Fault) => void) {
    this.#disk = disk;
    this.#folder = folder;
    this.#onFault = onFault;
    this.#logs = read(disk, folder);
  }

  of(peer: NodeId): string | undefined {
    return this.#logs.get(peer);
  }

  learn(peer: NodeId, logId: string): void {
    this.#logs.set(peer, logId);
    try {
      this.#write();
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#onFault(error);
    }
  }

  #write(): void {
    const [path, part] = [`${this.#folder}/${NAME}`, `${this.#folder}/${NAME}.part`];
    const file = this.#disk.open(part, true);
    file.truncate(0);
    file.write(Buffer.from(JSON.stringify(Object.fromEntries(this.#logs))), 0);
    file.sync((fault) => {
      file.close();
      if (fault !== undefined) return this.#onFault(fault);
      this.#disk.rename(part, path);
      this.#disk.syncFolder(this.#folder);
    });
  }
}

function read(disk: LogDisk, folder: string): Map<NodeId, string> {
  if (!disk.list(folder).includes(NAME)) return new Map();
  const path = `${folder}/${NAME}`;
  const file = disk.open(path, false);
  const bytes = Buffer.alloc(file.sizeBytes());
  file.read(bytes, 0);
  file.close();
  try {
    const logs = Object.entries(JSON.parse(bytes.toString()) as Record<string, string>);
    assert(
      logs.every(([id, log]) => Number(id) > 0 && LOG_ID.test(log)),
      'expected node ids mapped to log ids',
    );
    return new Map(logs.map(([id, log]) => [Number(id), log]));
  } catch (error) {
    const detail = `${path} is corrupt; delete it only if you are sure that no peer has lost its disk`;
    throw new Fault('data_loss', detail, { reason: 'peer_logs_corrupt', cause: error });
  }
}
