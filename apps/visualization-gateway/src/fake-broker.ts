import type { EventEmitter } from 'node:events';
import { Server, ServerCredentials, status, type ServerWritableStream } from '@grpc/grpc-js';
import {
  HostStatus,
  MonitorServiceService,
  type AggregateHostsRequest,
  type ClientUse,
  type GetMetricsRequest,
  type Host,
  type ListHostsRequest,
  type MonitorServiceServer,
  type SubscribeEvent,
  type SubscribeRequest,
} from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { toWire, type Report } from '@ringwatch/metrics';
import { faultToGrpc } from '@ringwatch/service';

/** Like a broker's. A gateway subscribes again after 5 s without an event. */
const IDLE_MS = 1_000;

const CLUSTER = {
  id: 'ours',
  version: 1,
  movesPaused: false,
  copyBytesPerSecond: 0,
  foundBy: '',
  voters: [],
  epoch: 1,
  leader: undefined,
  members: [],
  partitions: [],
};

/** A broker on a real gRPC socket, with responses that the test controls. */
export class FakeBroker {
  readonly #server = new Server();
  readonly streams = new Set<ServerWritableStream<SubscribeRequest, SubscribeEvent>>();
  readonly reports: Report[] = [];
  asked: unknown;
  unavailable = false;
  readonly deleted: string[] = [];
  readonly uses: ClientUse[] = [];
  address = '';
  queryOutcome: Fault | { readonly pieces: readonly Buffer[]; readonly warnings: readonly string[] } = {
    pieces: [],
    warnings: [],
  };
  /** While set, queries never finish. They stay in `stalled` until they are cancelled. */
  isStalled = false;
  readonly stalled = new Set<EventEmitter>();

  async start(port = 0): Promise<this> {
    const refuse = {
      code: status.UNAVAILABLE,
      details: 'No connection established. Last error: connect ECONNREFUSED. Resolution note: ',
    };
    const implementation: Partial<MonitorServiceServer> = {
      getMetrics: ({ request }, answer) => {
        this.asked = request satisfies GetMetricsRequest;
        if (this.unavailable) return answer(refuse);
        const completeness = {
          partial: true,
          missing: [{ what: 'history', to: 10, why: 'away', cause: 'unavailable' }],
          stalenessMs: 5,
        };
        answer(null, { ...toWire(this.reports), chunks: [], nextStart: 12, completeness });
      },
      aggregateHosts: ({ request }, answer) => {
        this.asked = request satisfies AggregateHostsRequest;
        answer(null, { steps: [{ timestamp: 600, value: 1.5, series: 2 }], completeness: undefined });
      },
      deleteHost: ({ request: { hostId } }, answer) => {
        if (this.unavailable) return answer(refuse);
        if (hostId !== 'web-1')
          return answer(faultToGrpc(new Fault('not_found', 'no such host', { reason: 'host_not_found' })));
        this.deleted.push(hostId);
        answer(null, { partition: 0, index: 7 });
      },
      getCluster: (_call, answer) => answer(null, CLUSTER),
      getClientUses: (_call, answer) =>
        this.unavailable ? answer(refuse) : answer(null, { uses: this.uses }),
      getLatest: (_call, answer) =>
        this.unavailable
          ? answer(refuse)
          : answer(null, { ...toWire(this.reports), nextAfter: '', completeness: undefined }),
      getHost: ({ request: { hostId } }, answer) => {
        if (hostId.startsWith('web-1')) answer(null, hostOf(hostId));
        else answer(faultToGrpc(new Fault('not_found', 'no such host', { reason: 'host_not_found' })));
      },
      listHosts: ({ request }, answer) => {
        this.asked = request satisfies ListHostsRequest;
        const hosts = ['web-1', 'web-10'].filter((id) => id > request.after).map(hostOf);
        answer(null, { hosts, nextAfter: '', total: 2, completeness: undefined });
      },
      subscribe: (call) => {
        this.streams.add(call);
        const heartbeat = setInterval(() => call.write({ event: { $case: 'idle', value: {} } }), IDLE_MS);
        call.on('cancelled', () => {
          clearInterval(heartbeat);
          this.streams.delete(call);
        });
        const place = { partition: 0, partitions: 1, logId: 'log', index: 1 };
        const snapshot = {
          ...place,
          complete: true,
          httpPort: 7101,
          ...toWire(this.reports),
          block: undefined,
        };
        call.write({ event: { $case: 'reset', value: snapshot } });
      },
    };
    this.#server.addService(
      MonitorServiceService,
      this.#stallable({ ...implementation, query: this.#query }),
    );
    const bound = await new Promise<number>((resolve, reject) => {
      this.#server.bindAsync(`127.0.0.1:${port}`, ServerCredentials.createInsecure(), (error, at) =>
        error === null ? resolve(at) : reject(error),
      );
    });
    this.address = `127.0.0.1:${bound}`;
    return this;
  }

  readonly #query: MonitorServiceServer['query'] = (call) => {
    this.asked = call.request;
    const outcome = this.queryOutcome;
    if (outcome instanceof Fault) return void call.emit('error', faultToGrpc(outcome));
    const heartbeat = Buffer.alloc(0);
    for (const data of [heartbeat, ...outcome.pieces]) call.write({ data });
    call.write({ data: heartbeat, end: { warnings: outcome.warnings, infos: [], completeness: undefined } });
    call.end();
  };

  #stallable(handlers: Partial<MonitorServiceServer>): MonitorServiceServer {
    const names = ['query', 'getMetrics', 'aggregateHosts', 'getLatest', 'listHosts'] as const;
    const wrapped = names.map((name) => {
      const handler = (call: EventEmitter, respond: unknown): void => {
        if (!this.isStalled) return handlers[name]?.(call as never, respond as never);
        this.stalled.add(call);
        call.on('cancelled', () => this.stalled.delete(call));
      };
      return [name, handler] as const;
    });
    return { ...handlers, ...Object.fromEntries(wrapped) } as MonitorServiceServer;
  }

  apply(...reports: Report[]): void {
    for (const stream of this.streams) {
      const value = { partition: 0, index: 2, complete: true, ...toWire(reports), block: undefined };
      stream.write({ event: { $case: 'applied', value } });
    }
  }

  stop(): void {
    this.#server.forceShutdown();
  }
}

function hostOf(hostId: string): Host {
  const times = { firstSeenMs: 1_000, lastSeenMs: 2_500, latestTimestamp: 2 };
  return { hostId, status: HostStatus.LATE, intervalMs: 1_000, labels: { rack: 'r7' }, ...times };
}
