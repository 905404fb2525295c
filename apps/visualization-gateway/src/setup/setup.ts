import type { IncomingMessage } from 'node:http';
import { extractToken } from '@ringwatch/access';
import type { BrokerQueries } from '@ringwatch/broker-client';
import {
  checkJoinRole,
  ClosedEnrolment,
  Enrolment,
  type HostGrant,
  type JoinInvitation,
} from '@ringwatch/enrolment';
import { Fault, sleep, toFault, type Logger } from '@ringwatch/kernel';
import { isBlankFile, systemClock as clock } from '@ringwatch/kernel/system';
import type { Receivers } from '@ringwatch/receivers';
import { parseFormerListen, type Access, type Clients } from '@ringwatch/service';
import type { z } from 'zod';
import { parseLaunch, type Launch } from './setup-config.ts';
import type { enrolBody, setupResponse } from './setup-schemas.ts';

type SetupResponse = z.output<typeof setupResponse>;

/** The gateway reads the access rules every second. */
const RELOAD = { attempts: 30, delayMs: 100 };

/** Connects the launcher's description of the system, and its enrolment, to the gateway's clients. */
export class Setup {
  readonly #launch: Launch | undefined;
  readonly #enrolment: Enrolment | undefined;
  readonly #closed: ClosedEnrolment | undefined;

  constructor(
    launch: string | undefined,
    private readonly clients: Clients,
    private readonly brokers: Pick<BrokerQueries, 'getHost'>,
    private readonly receivers: Pick<Receivers, 'routing' | 'problems'>,
    logger: Logger,
    formerListen?: string,
  ) {
    if (formerListen !== undefined)
      this.#closed = new ClosedEnrolment(parseFormerListen(formerListen).accessFile, clock);
    this.#launch = launch === undefined ? undefined : parseLaunch(launch);
    const join = clients.access && this.#launch?.join;
    this.#enrolment = join && new Enrolment({ ...join, clock, logger });
  }

  async describe(): Promise<SetupResponse> {
    const { routing, problems } = this.receivers;
    return {
      launcher: await this.#describeLauncher(),
      receivers: routing.receivers.map(({ name }) => name),
      receiverProblems: [...problems.values()].filter((problem) => problem !== undefined),
    };
  }

  /** @throws {Fault} `failed_precondition`, reason `joins_off`. */
  get enrolment(): Enrolment {
    if (this.#enrolment !== undefined) return this.#enrolment;
    const detail = 'this system accepts no joins; start it with "ringwatch start --listen ADDRESS"';
    throw new Fault('failed_precondition', detail, { reason: 'joins_off' });
  }

  /** The enrolled hosts, also without `--listen`. @throws {Fault} as {@link enrolment}. */
  get hosts(): Pick<Enrolment, 'list' | 'revokeHost' | 'releaseHost'> {
    return this.#closed ?? this.enrolment;
  }

  /** Resolves when this gateway accepts the new token. */
  async invite(lifetimeMs: number | undefined): Promise<JoinInvitation> {
    const invitation = await this.enrolment.invite(lifetimeMs);
    const headers = { authorization: `Bearer ${invitation.token}` };
    for (let attempt = 0; attempt < RELOAD.attempts && !this.#knows(headers); attempt++)
      await sleep(clock, RELOAD.delayMs);
    return invitation;
  }

  /** An unauthenticated request is refused from memory, and reaches neither the enrolment nor a broker. */
  enrol(request: IncomingMessage, body: z.output<typeof enrolBody>): Promise<HostGrant> {
    const { enrolment } = this;
    const { headers } = request;
    const access = this.clients.access as Access;
    const fault = this.#authenticate(headers);
    // A join token has no right, so `refusal` is called only to count and log a failed authentication.
    if (fault !== undefined)
      throw access.refusal(headers, 'report', this.clients.addressOf(request)) ?? fault;
    checkJoinRole(access.identify(headers).role);
    return enrolment.enrol(extractToken(headers.authorization), body, (hostId) => this.#findLatestMs(hostId));
  }

  async #describeLauncher(): Promise<SetupResponse['launcher']> {
    if (this.#launch === undefined) return null;
    const { join, ...launch } = this.#launch;
    return {
      ...launch,
      isReceiversFileBlank: await isBlankFile(launch.receiversFile),
      accessFile: join?.accessFile ?? null,
      authorityFile: join?.authorityFile ?? null,
      acceptsJoins: this.#enrolment !== undefined,
    };
  }

  #knows(headers: IncomingMessage['headers']): boolean {
    return this.#authenticate(headers)?.reason !== 'token_unknown';
  }

  /** Returns the fault of a failed authentication. */
  #authenticate(headers: IncomingMessage['headers']): Fault | undefined {
    try {
      this.clients.identify(headers);
      return undefined;
    } catch (error) {
      return toFault(error);
    }
  }

  async #findLatestMs(hostId: string): Promise<number | undefined> {
    try {
      const { latestTimestamp } = await this.brokers.getHost({ hostId });
      return latestTimestamp * 1_000;
    } catch (error) {
      if (toFault(error).code === 'not_found') return undefined;
      throw error;
    }
  }
}
