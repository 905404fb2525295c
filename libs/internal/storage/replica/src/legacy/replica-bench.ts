/** The test fakes of release 0.3.0 that hold a {@link Replica}. */
import { LeaderBench } from '../fake-partition.ts';
import { MemoryTarget } from '../fake-target.ts';
import { MemoryLog } from '../log/memory-log.ts';
import { Replica, type ReplicaOptions } from './replica.ts';

/** An in-memory log whose entries are applied as soon as they are proposed. */
export class MemoryReplicaLog extends MemoryLog {
  declare replica: Replica | undefined;
}

/** A leading replica over the fakes, in virtual time. */
export class ReplicaBench extends LeaderBench<Replica, MemoryTarget> {
  declare readonly log: MemoryReplicaLog;

  constructor(options: Partial<ReplicaOptions> = {}) {
    super({
      log: new MemoryReplicaLog(),
      target: new MemoryTarget(),
      createReplica: (defaults) => new Replica({ ...defaults, ...options }),
      portsOf: (replica) => ({ writer: replica, reader: replica }),
    });
  }
}
