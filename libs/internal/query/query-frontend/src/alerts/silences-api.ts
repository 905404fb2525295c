/** Passes requests about silences and receivers to the brokers. */
import { randomBytes } from 'node:crypto';
import { HostScope } from '@ringwatch/access';
import { authorOf, listTestWarnings } from '@ringwatch/alerting';
import type { AlertClient } from '@ringwatch/broker-client/internal';
import type { ChangeSilenceRequest, SilencesReply } from '@ringwatch/contracts';
import { toFault, type Clock } from '@ringwatch/kernel';
import { brokerFault } from '../broker-fault.ts';
import type { SilenceBody, SilenceResponse, TestResponse } from './alert-schemas.ts';
import type { Caller } from './rules-api.ts';

export interface NamedCaller extends Caller {
  /** Undefined if authentication is off. */
  readonly name: string | undefined;
  /** The token id, or else the address. */
  readonly client: string;
}

type Silence = SilencesReply['silences'][number];

const ID_BYTES = 6;

export class SilencesApi {
  #known: readonly Silence[] = [];

  constructor(
    private readonly brokers: AlertClient,
    private readonly clock: Clock,
    /** This gateway, as `ROLE/NAME`. */
    private readonly process: string,
  ) {}

  /** The silences as last read. The gateway's own alerts need them when no broker responds. */
  get known(): readonly Silence[] {
    return this.#known;
  }

  /** Updates {@link known}. Never rejects. */
  async refresh(signal: AbortSignal): Promise<void> {
    await this.list({ scope: HostScope.ALL, signal }).catch(() => undefined);
  }

  async list({
    scope,
    signal,
  }: Caller): Promise<{ silences: SilenceResponse[]; warnings: readonly string[] }> {
    const { silences, warnings } = await this.brokers
      .listSilences(scope.patterns, signal)
      .catch(throwForClient);
    if (scope.isAll) this.#known = silences;
    return { silences: silences.map((silence) => this.#toResponse(silence)), warnings };
  }

  create(
    { matchers, start = 0, end, author = '', comment }: SilenceBody,
    caller: NamedCaller,
  ): Promise<SilenceResponse> {
    const value = {
      id: randomBytes(ID_BYTES).toString('hex'),
      matchers: matchers.trim(),
      hosts: caller.scope.patterns,
      startsAtMs: Math.round(start * 1_000),
      endsAtMs: Math.round(end * 1_000),
      author: authorOf(author.trim(), caller.name),
      comment,
    };
    return this.#change({ $case: 'create', value }, caller);
  }

  expire(id: string, caller: NamedCaller): Promise<SilenceResponse> {
    return this.#change({ $case: 'expire', value: id }, caller);
  }

  async testReceivers(name: string, signal: AbortSignal, isOnce = false): Promise<TestResponse> {
    const { results, tests } = await this.brokers.testReceivers(name, signal, isOnce).catch(throwForClient);
    const tested = tests?.processes ?? [];
    const warnings = isOnce ? [] : listTestWarnings(tested);
    if (tested.length > 0 && !tested.some(({ process }) => process === this.process))
      warnings.push(`${this.process} sent no test message: it is still connecting; retry in a few seconds`);
    const processes = tested.map((test) => ({ process: test.process, results: [...test.results] }));
    return { results: [...results], processes, warnings };
  }

  async #change(
    change: ChangeSilenceRequest['change'],
    { scope, name, client, signal }: NamedCaller,
  ): Promise<SilenceResponse> {
    const request = { change, hosts: scope.patterns, by: name, client };
    const { silences } = await this.brokers.changeSilence(request, signal).catch(throwForClient);
    const silence = silences[0] as Silence;
    this.#known = [...this.#known.filter(({ id }) => id !== silence.id), silence];
    return this.#toResponse(silence);
  }

  #toResponse({ startsAtMs, endsAtMs, hosts, ...texts }: Silence): SilenceResponse {
    const nowMs = this.clock.nowMs();
    const current = startsAtMs > nowMs ? 'scheduled' : 'active';
    const state = endsAtMs <= nowMs ? 'expired' : current;
    return { ...texts, state, hosts: [...hosts], start: startsAtMs / 1_000, end: endsAtMs / 1_000 };
  }
}

function throwForClient(error: unknown): never {
  throw brokerFault(toFault(error));
}
