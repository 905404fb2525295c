/** Passes tests of receivers to the gateways that watch this broker, and collects their results. */
import { untested, type ProcessTest } from '@ringwatch/alerting';
import { Fault, type Clock } from '@ringwatch/kernel';

/** Longer than the timeout of any receiver. */
export const GATEWAY_TIMEOUT_MS = 21_000;
const GATEWAYS_MAX = 1_000;

export interface WatchingGateway {
  readonly process: string;
  readonly send: (test: { readonly id: number; readonly name: string }) => void;
}

export class GatewayTests {
  readonly #gateways = new Set<WatchingGateway>();
  readonly #pending = new Map<number, (test: ProcessTest) => void>();
  #lastId = 0;

  constructor(private readonly clock: Clock) {}

  /** @returns a function that ends the watch. @throws {Fault} `invalid_argument`, `resource_exhausted`. */
  watch(gateway: WatchingGateway): () => void {
    if (gateway.process === '')
      throw new Fault('invalid_argument', 'cannot watch tests without a name; set `process`');
    if (this.#gateways.size >= GATEWAYS_MAX) {
      const detail = `cannot watch tests: the broker has its limit of ${GATEWAYS_MAX} gateways; use another`;
      throw new Fault('resource_exhausted', detail, { reason: 'too_many_streams' });
    }
    this.#gateways.add(gateway);
    return () => void this.#gateways.delete(gateway);
  }

  report(id: number, test: ProcessTest): void {
    this.#pending.get(id)?.(test);
  }

  /** Never rejects. */
  testAll(name: string): Promise<ProcessTest[]> {
    return Promise.all(Array.from(this.#gateways, (gateway) => this.#test(gateway, name)));
  }

  async #test({ process, send }: WatchingGateway, name: string): Promise<ProcessTest> {
    const id = ++this.#lastId;
    const reported = new Promise<ProcessTest>((resolve) => this.#pending.set(id, resolve));
    const stopTimer = this.clock.after(GATEWAY_TIMEOUT_MS, () =>
      this.report(id, untested(process, `no response within ${GATEWAY_TIMEOUT_MS} ms`)),
    );
    send({ id, name });
    const test = await reported;
    stopTimer();
    this.#pending.delete(id);
    return test;
  }
}
