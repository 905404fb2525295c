/**
 * The dedicated Raft thread, which owns the timers, peer sockets and disk, so that heartbeats are sent on
 * time whatever the main thread does. State machines run in the main thread. Entries are streamed to it in
 * order, and the responses that depend on them follow in the same stream.
 *
 * {@link RaftThread} starts the worker with {@link WorkerData} as its data.
 */
import { parentPort, workerData, type MessagePort } from 'node:worker_threads';
import { join } from 'node:path';
import { assert, Fault, type Logger } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import type { NodeId } from '@ringwatch/raft';
import { Certificates } from '@ringwatch/tls';
import { ByteReader } from '../byte-reader.ts';
import { MultiRaft } from '../multi-raft.ts';
import { nodeLogDisk } from '../wal/node-log-disk.ts';
import type { GroupId } from '../peers/peer-transport.ts';
import type { RaftGroup } from '../group/raft-group.ts';
import { SnapshotFiles } from '../group/snapshot-files.ts';
import { PeerLogFile } from '../peers/peer-logs.ts';
import { TcpTransport } from '../peers/tcp-transport.ts';
import { copyFolder } from './copy-folder.ts';
import { runGroupCommand } from './group-commands.ts';
import { ThreadMachine } from './thread-machine.ts';
import {
  Pulse,
  readJson,
  readSized,
  RecordWriter,
  sentFault,
  TO_MAIN,
  TO_WORKER,
  type Command,
  type LogLevel,
  type SentGroupOptions,
  type TurnMessage,
  type WorkerEvent,
} from './thread-protocol.ts';
import type { TimingOptions } from '../timing.ts';
import { timeSyncs } from '../wal/sync-timer.ts';
import { Wal } from '../wal/wal.ts';

/** Options of the worker. All values must support structured cloning. */
export interface WorkerOptions extends TimingOptions {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /** Folder for the log and the snapshots. The thread locks it. */
  readonly folder: string;
  /** Default 127.0.0.1. */
  readonly host?: string;
  /** Port for peer connections. Default 0, which picks a free port. */
  readonly port?: number;
  /** Folder with this process's certificates. By default peers connect without TLS. */
  readonly certificatesFolder?: string | undefined;
  /** On Linux without TLS: accepts on loopback only root and the user of this process. Default: all. */
  readonly refusesOtherUsers?: boolean | undefined;
  readonly segmentBytes?: number;
  readonly firstSegmentBytes?: number;
  readonly limitBytes?: number;
  readonly cacheBytes?: number;
  /** See `TcpTransportOptions.startGraceMs`. */
  readonly startGraceMs?: number;
}

export interface WorkerData extends WorkerOptions {
  readonly pulse: Pulse['memory'];
}

class RaftWorker {
  readonly #port: MessagePort;
  readonly #writer = new RecordWriter((message) => this.#port.postMessage(message, [message.buffer]));
  readonly #machines = new Map<GroupId, ThreadMachine>();
  /** Call ids of the main thread's pending proposals, keyed by their data buffer. */
  readonly #proposed = new Map<Uint8Array, number>();
  readonly #logger: Logger = {
    debug: (fields, message) => this.#log('debug', fields, message),
    info: (fields, message) => this.#log('info', fields, message),
    warn: (fields, message) => this.#log('warn', fields, message),
    error: (fields, message) => this.#log('error', fields, message),
  };
  readonly #timed = timeSyncs(nodeLogDisk, systemClock);
  #raft: MultiRaft | undefined;
  #transport: TcpTransport | undefined;
  #wal: Wal | undefined;
  #certificates: Certificates | undefined;
  #folder = '';

  constructor(port: MessagePort) {
    this.#port = port;
  }

  /** Returns false if startup failed, after reporting the fault to the main thread. */
  async start(options: WorkerData): Promise<boolean> {
    try {
      await this.#start(options);
      return true;
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#emit({ kind: 'not-started', fault: sentFault(error) });
      await this.#transport?.close();
      this.#close();
      return false;
    }
  }

  async #start(options: WorkerData): Promise<void> {
    const { nodeId, folder, certificatesFolder } = options;
    this.#folder = folder;
    if (certificatesFolder !== undefined)
      this.#certificates = Certificates.open(certificatesFolder, {
        clock: systemClock,
        onRefused: (why, what) => this.#emit({ kind: 'refused', why, what }),
      });
    const certificates = this.#certificates;
    const shared = { clock: systemClock, random: systemRandom };
    // Listen before reading the log, so that a configuration error such as a used address fails fast.
    this.#transport = await TcpTransport.listen({
      ...options,
      ...shared,
      certificates,
      logger: this.#logger,
    });
    const onBroken = (fault: Fault): void => this.#broken(fault);
    const { segmentBytes, firstSegmentBytes, limitBytes, cacheBytes } = options;
    const sizes = Object.entries({ segmentBytes, firstSegmentBytes, limitBytes, cacheBytes }).filter(
      ([, size]) => size !== undefined,
    );
    this.#wal = Wal.open({
      ...(Object.fromEntries(sizes) as Record<string, number>),
      ...shared,
      disk: this.#timed.disk,
      folder: join(folder, 'wal'),
      onTorn: (path, at) => this.#logger.warn({ path, at }, 'discarded a torn write at the end of the log'),
      onBroken,
    });
    await begin(this.#wal);
    const peerLogs = new PeerLogFile(nodeLogDisk, folder, ({ message }) =>
      this.#logger.error({ fault: message }, "failed to persist a peer's log id"),
    );
    this.#transport.identify(this.#wal.walId, peerLogs);
    const pulse = new Pulse(options.pulse);
    this.#raft = new MultiRaft({
      ...options,
      ...shared,
      nodeId,
      wal: this.#wal,
      snapshots: new SnapshotFiles(nodeLogDisk, join(folder, 'snapshots')),
      transport: this.#transport,
      defer: (run) => void setImmediate(run),
      logger: this.#logger,
      onBroken,
      onPulse: (restMs) => {
        pulse.dueIn(restMs);
        // A slow sync must not delay the responses and the new leaders that are already known.
        if (restMs === 0) this.#writer.send();
      },
    });
    pulse.dueIn(0);
    this.#emit({ kind: 'listening', address: this.#transport.address });
  }

  receive(bytes: TurnMessage): void {
    const reader = new ByteReader(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
    while (reader.left > 0) this.#record(reader.u8(), reader);
  }

  #record(kind: number, reader: ByteReader): void {
    switch (kind) {
      case TO_WORKER.propose:
      case TO_WORKER.relieve:
        this.#propose(reader.varint(), reader.varint(), readSized(reader), kind === TO_WORKER.relieve);
        return;
      case TO_WORKER.read:
        this.#read(reader.varint(), reader.varint());
        return;
      // Each record is read whole, even if its group has been removed meanwhile.
      case TO_WORKER.taken: {
        const [group, bytes] = [reader.varint(), reader.varint()];
        return this.#machines.get(group)?.taken(bytes);
      }
      case TO_WORKER.state: {
        const [group, job, chunk] = [reader.varint(), reader.varint(), readSized(reader)];
        return this.#machines.get(group)?.state(job, chunk);
      }
      case TO_WORKER.entries:
        this.#readBack(reader.varint(), reader.varint(), reader.varint(), reader.varint());
        return;
      case TO_WORKER.hold: {
        const [group, index] = [reader.varint(), reader.varint()];
        return this.#raft?.group(group)?.hold(index);
      }
      case TO_WORKER.command:
        void this.#command(readJson(reader) as Command);
        return;
      default:
        assert(false, `the main thread sent an unknown record kind ${kind}`);
    }
  }

  #propose(group: GroupId, id: number, data: Uint8Array, relieves = false): void {
    const target = this.#group(group);
    if (target instanceof Fault) {
      this.#refused(id, target);
      return;
    }
    const writer = this.#writer;
    this.#proposed.set(data, id);
    target.proposeTo({
      data,
      relieves,
      resolve: ({ index, term }) => {
        this.#proposed.delete(data);
        writer.begin(TO_MAIN.proposed);
        writer.varint(id);
        writer.varint(index);
        writer.varint(term);
      },
      reject: (fault) => {
        this.#proposed.delete(data);
        this.#refused(id, fault);
      },
    });
  }

  #read(group: GroupId, id: number): void {
    const target = this.#group(group);
    if (target instanceof Fault) {
      this.#refused(id, target);
      return;
    }
    const writer = this.#writer;
    target.readTo({
      resolve: (index) => {
        writer.begin(TO_MAIN.read);
        writer.varint(id);
        writer.varint(index);
      },
      reject: (fault) => this.#refused(id, fault),
    });
  }

  #readBack(group: GroupId, id: number, from: number, bytesMax: number): void {
    try {
      const entries = this.#existing(group).read(from, bytesMax);
      this.#writer.begin(TO_MAIN.entries);
      this.#writer.varint(id);
      this.#writer.entries(entries);
      // Send immediately, so that the main thread processes these entries while the next are read.
      this.#writer.send();
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#refused(id, error);
    }
  }

  async #command(command: Command): Promise<void> {
    try {
      const result = await this.#execute(command);
      this.#writer.begin(TO_MAIN.done);
      this.#writer.varint(command.id);
      this.#writer.json(result ?? null);
      if (command.kind === 'close') this.#close();
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#refused(command.id, error);
    }
  }

  async #execute(command: Command): Promise<unknown> {
    const raft = this.#raft;
    assert(raft !== undefined, 'a command arrived before the worker started');
    switch (command.kind) {
      case 'open':
        return this.#open(raft, command.options);
      case 'peers':
        this.#transport?.setPeers(new Map(command.addresses));
        return undefined;
      case 'stats':
        return {
          wal: this.#wal?.stats,
          syncs: this.#timed.durations,
          isDiskFull: raft.isDiskFull,
          peerSilences: this.#transport?.peerSilences,
          groups: command.hasGroups ? [...raft.groups()].map((group) => [group.id, group.stats()]) : [],
        };
      case 'copy':
        copyFolder(this.#folder, command.folder);
        return [...raft.groups()].map(({ id, lastIndex }) => [id, lastIndex]);
      case 'close':
        return raft.close();
      case 'stored':
        return raft.stored;
      case 'stop':
      case 'remove':
      case 'retire':
        this.#stopMachine(command.group);
        return raft[command.kind](command.group);
      default:
        return runGroupCommand(this.#existing(command.group), command, this.#wal as Wal);
    }
  }

  #stopMachine(group: GroupId): void {
    this.#machines.get(group)?.stop();
    this.#machines.delete(group);
  }

  #open(raft: MultiRaft, options: SentGroupOptions): void {
    const machine = new ThreadMachine({
      group: options.id,
      writer: this.#writer,
      proposalOf: (data) => this.#proposed.get(data),
      defer: (run) => void setImmediate(run),
      onState: () => {
        const group = raft.group(options.id);
        if (group !== undefined) raft.wake(group);
      },
      onFault: (fault) => raft.group(options.id)?.fail(fault),
    });
    const emitRole = (): void => {
      const group = raft.group(options.id);
      if (group === undefined) return;
      const { softState: soft, confState: members } = group.status();
      this.#emit({ kind: 'role', group: options.id, soft, term: group.term, members });
    };
    raft.open({
      ...options,
      machine,
      onRole: emitRole,
      onMembers: (members) => this.#emit({ kind: 'members', group: options.id, members }),
      onFailed: (fault) => this.#emit({ kind: 'failed', group: options.id, fault: sentFault(fault) }),
    });
    this.#machines.set(options.id, machine);
    emitRole();
  }

  #group(id: GroupId): RaftGroup | Fault {
    return this.#raft?.group(id) ?? new Fault('not_found', `group ${id} is not open on this node`);
  }

  #existing(id: GroupId): RaftGroup {
    const group = this.#group(id);
    if (group instanceof Fault) throw group;
    return group;
  }

  #refused(id: number, fault: Fault): void {
    this.#writer.begin(TO_MAIN.refused);
    this.#writer.varint(id);
    this.#writer.json(sentFault(fault));
  }

  #broken(fault: Fault): void {
    this.#emit({ kind: 'broken', fault: sentFault(fault) });
    this.#writer.send();
  }

  #log(level: LogLevel, fields: object, message: string): void {
    this.#emit({ kind: 'log', level, fields, message });
  }

  #emit(event: WorkerEvent): void {
    this.#writer.begin(TO_MAIN.event);
    this.#writer.json(event);
  }

  #close(): void {
    this.#certificates?.close();
    this.#writer.send();
    this.#port.close();
  }
}

/** Makes the replayed or newly created log durable, because peers record its id in the handshake. */
function begin(wal: Wal): Promise<void> {
  return new Promise((resolve, reject) => {
    wal.flush((fault) => {
      // An existing log can start on a full disk and wait for free space.
      if (fault === undefined || (fault.reason === 'disk_full' && wal.stats.segments > 0)) resolve();
      else reject(fault);
    });
  });
}

/** Starts the worker. Messages that arrive during startup are queued by the port. */
async function serve(port: MessagePort): Promise<void> {
  const worker = new RaftWorker(port);
  if (await worker.start(workerData as WorkerData))
    port.on('message', (message: TurnMessage) => worker.receive(message));
}

// Importing this module in the main thread has no effect.
if (parentPort !== null) void serve(parentPort);
