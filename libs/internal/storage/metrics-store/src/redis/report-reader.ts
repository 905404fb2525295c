/** Reads raw reports from Redis by key, in batches of the size that the script accepts. */
import type { Fault } from '@ringwatch/kernel';
import type { Report } from '@ringwatch/metrics';
import { isWrongType, redisFault, scriptCommand, type RedisClient } from '@ringwatch/redis-client';
import {
  READ_REPORTS,
  readReadReports,
  readReportsCall,
  REPORTS_PER_CALL_MAX,
} from '@ringwatch/redis-keyspace';
import { unreadable, type ReportCodec } from './report-codec.ts';

export interface ReportPlace {
  readonly hostId: string;
  readonly key: string;
}

export interface ReadReports {
  readonly reports: readonly (Report | Fault | undefined)[];
  /** An upper bound on how stale the result is, in milliseconds. */
  readonly stalenessMs: number;
}

export class ReportReader {
  constructor(
    private readonly client: RedisClient,
    private readonly codec: ReportCodec,
  ) {}

  /**
   * Returns reports in the order of their keys: undefined for an expired report, and a fault for an
   * unreadable one. With `mayBeOld`, a replica may serve the read.
   */
  async read(places: readonly ReportPlace[], mayBeOld = false): Promise<ReadReports> {
    const calls = callsFor(places);
    const commands = calls.map((keys) => {
      return { ...scriptCommand(READ_REPORTS, readReportsCall(keys)), isBinary: true };
    });
    const { replies, stalenessMs } = mayBeOld
      ? await this.client.read(commands)
      : { replies: await this.client.send(commands), stalenessMs: 0 };
    const found = replies.flatMap(([error, reply]) => {
      if (error !== null) throw redisFault(error);
      return readReadReports(reply);
    });
    const reports: (Report | Fault | undefined)[] = [];
    for (const [i, { hostId, key }] of places.entries()) {
      const one = found[i];
      if (one instanceof Error && !isWrongType(one)) throw redisFault(one);
      if (one instanceof Error) reports.push(unreadable(key, one));
      else reports.push(one && (await this.codec.read(hostId, key, one.codec, one.data)));
    }
    return { reports, stalenessMs };
  }
}

/** Groups the keys into script calls. Each call has a single host, whose keys are on one server. */
function callsFor(places: readonly ReportPlace[]): readonly string[][] {
  const calls: string[][] = [];
  let last: string | undefined;
  for (const { hostId, key } of places) {
    const call = calls.at(-1);
    if (call !== undefined && hostId === last && call.length < REPORTS_PER_CALL_MAX) call.push(key);
    else calls.push([key]);
    last = hostId;
  }
  return calls;
}
