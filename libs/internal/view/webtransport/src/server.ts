/**
 * A WebTransport server whose QUIC endpoint runs in a supervised child process.
 *
 * 1. A session reaches `onSession` only with a valid ticket. Any other is closed before any data.
 * 2. A failure of the child never fails the parent. It ends the open sessions, {@link unavailable} states the
 *    reason, and the child is restarted on the same port with exponential backoff.
 * 3. On demand, the child runs from {@link WebTransportServer.wake} until it has been unused for a while. A
 *    child that fails keeps being restarted, because clients request no ticket while QUIC is unavailable.
 */
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { backoffMs, Fault, sleep, toFault, type Clock, type Logger, type Random } from '@ringwatch/kernel';
import { CertificateRotation } from './certificate-rotation.ts';
import { ChildProcess, type ChildExit } from './child-process.ts';
import { RUNTIME_PACKAGE } from './deno-runtime.ts';
import { MESSAGE, textOf, type ChildStatus, type ListenRequest, type PipeMessage } from './pipe-protocol.ts';
import { PipedSession, type WebTransportSession } from './session.ts';
import { Tickets, type Ticket } from './tickets.ts';

const CHECK_EVERY_MS = 1_000;
const RESTART_BASE_MS = 250;
const RESTART_MAX_MS = 30_000;
/** The backoff starts over after a child has run this long. */
const STABLE_AFTER_MS = 60_000;
/** The longest time that {@link WebTransportServer.start} waits for the child. */
const START_WAIT_MS = 10_000;
/** The longest time that {@link WebTransportServer.close} waits for sessions to deliver their last data. */
const DRAIN_WAIT_MS = 1_500;
const DRAIN_POLL_MS = 25;
/** An on-demand child stops after this long without a session or a call of `wake`. */
export const IDLE_MS = 300_000;
const STARTING = 'the QUIC process is starting';

export interface WebTransportServerOptions<Grant> {
  /** The path of the Deno binary, from `findRuntime`. */
  readonly runtime: string | undefined;
  /** The path of the child's entry point: `child/main.ts` or a bundle of it. */
  readonly script: string;
  readonly hostname: string;
  /** The UDP port; 0 picks a free port. */
  readonly port: number;
  /** Default: the child runs from the start. */
  readonly isOnDemand?: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Must accept or close the session, and may do so later. */
  readonly onSession: (session: WebTransportSession, grant: Grant) => void;
}

export interface IssuedTicket extends Ticket {
  readonly certificateHashes: { readonly algorithm: 'sha-256'; readonly value: string }[];
}

export class WebTransportServer<Grant> {
  readonly #options: WebTransportServerOptions<Grant>;
  readonly #tickets: Tickets<Grant>;
  readonly #sessions = new Map<number, PipedSession>();
  readonly #totals = { restarts: 0, invalidTickets: 0, droppedConnections: 0 };
  #certificates: CertificateRotation | undefined;
  #child: ChildProcess | undefined;
  #running: Promise<unknown> | undefined;
  #unavailable: string | undefined = STARTING;
  /** Aborted when the first child of a run listens or exits. */
  #starting = new AbortController();
  /** Aborted when the current run of children ends. Undefined before the first run. */
  #run: AbortController | undefined;
  #waking: Promise<void> | undefined;
  #usedMs = 0;
  #isClosed = false;
  #address: string;
  #port: number;
  #residentBytes = 0;

  constructor(options: WebTransportServerOptions<Grant>) {
    this.#options = options;
    this.#tickets = new Tickets(options.clock);
    this.#address = options.hostname;
    this.#port = options.port;
  }

  /** The reason why no session can be opened now, or undefined while the server listens or sleeps. */
  get unavailable(): string | undefined {
    return this.#unavailable;
  }

  /** The IP address that the child binds, once it has started. */
  get address(): string {
    return this.#address;
  }

  /** The UDP port. If 0 was configured, it is 0 until the first child listens. */
  get port(): number {
    return this.#port;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** The open sessions, the child's memory, and totals since the start. */
  get counts(): Record<
    'sessions' | 'residentBytes' | 'restarts' | 'invalidTickets' | 'droppedConnections',
    number
  > {
    return { sessions: this.#sessions.size, residentBytes: this.#residentBytes, ...this.#totals };
  }

  /** Resolves when the server listens or {@link unavailable} states why it does not. */
  async start(): Promise<void> {
    const { runtime, isOnDemand = false } = this.#options;
    if (runtime === undefined) {
      const remedy = 'install optional dependencies, on macOS or on Linux with glibc (x64 or arm64)';
      return this.#fail({
        reason: `no Deno runtime: ${RUNTIME_PACKAGE} is not installed; ${remedy}`,
        stderr: '',
      });
    }
    if (isOnDemand) this.#unavailable = undefined;
    else await this.wake();
  }

  /** Starts a sleeping child, and resolves like {@link start}. Call it before {@link issueTicket}. */
  async wake(): Promise<void> {
    const { runtime, clock } = this.#options;
    if (runtime === undefined || this.#isClosed) return;
    this.#usedMs = clock.monotonicMs();
    this.#waking ??= this.#startRun(runtime);
    await this.#waking;
  }

  /**
   * @param client the key under which unused tickets are limited.
   * @throws {Fault} `unavailable` with the reason `quic_unavailable`, and as {@link Tickets.issue}.
   */
  issueTicket(client: string, grant: Grant): IssuedTicket {
    if (this.#unavailable !== undefined || this.#certificates === undefined)
      throw new Fault('unavailable', `cannot issue a ticket: ${this.#unavailable ?? STARTING}`, {
        reason: 'quic_unavailable',
      });
    const certificateHashes = this.#certificates.hashes.map((value) => ({
      algorithm: 'sha-256' as const,
      value,
    }));
    return { ...this.#tickets.issue(client, grant), certificateHashes };
  }

  /** Closes all sessions, and resolves when the child has exited. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#run?.abort();
    this.#unavailable = 'the server is stopping';
    for (const session of this.#sessions.values()) session.close();
    for (let waitedMs = 0; this.#sessions.size > 0 && waitedMs < DRAIN_WAIT_MS; waitedMs += DRAIN_POLL_MS)
      await sleep(this.#options.clock, DRAIN_POLL_MS);
    this.#child?.kill(this.#unavailable);
    await this.#running;
  }

  async #startRun(runtime: string): Promise<void> {
    const { clock } = this.#options;
    await this.#running;
    const certificates = await CertificateRotation.create(clock);
    if (this.#isClosed) return;
    this.#certificates = certificates;
    this.#starting = new AbortController();
    this.#run = new AbortController();
    const { signal } = this.#run;
    this.#running = Promise.all([this.#supervise(runtime, signal), this.#maintain(certificates, signal)]);
    await sleep(clock, START_WAIT_MS, this.#starting.signal);
    if (!this.#starting.signal.aborted) this.#unavailable ??= STARTING;
  }

  #sleepIfUnused(): void {
    const { clock, logger, isOnDemand = false } = this.#options;
    if (this.#sessions.size > 0) this.#usedMs = clock.monotonicMs();
    if (!isOnDemand || this.#unavailable !== undefined || clock.monotonicMs() - this.#usedMs < IDLE_MS)
      return;
    logger.info({ childPid: this.pid }, 'stopping the unused QUIC process');
    this.#waking = undefined;
    this.#certificates = undefined;
    this.#run?.abort();
    this.#child?.kill('it is unused');
  }

  async #supervise(runtime: string, signal: AbortSignal): Promise<void> {
    const { clock, random } = this.#options;
    for (let attempt = 0; !signal.aborted; attempt++) {
      const startedMs = clock.monotonicMs();
      const exit = await this.#runChild(runtime, signal);
      if (!signal.aborted) this.#fail(exit);
      this.#starting.abort();
      this.#child = undefined;
      this.#residentBytes = 0;
      for (const id of this.#sessions.keys()) this.#endSession(id);
      if (clock.monotonicMs() - startedMs >= STABLE_AFTER_MS) attempt = 0;
      await sleep(
        clock,
        RESTART_BASE_MS + backoffMs(random, attempt, RESTART_BASE_MS, RESTART_MAX_MS),
        signal,
      );
      if (!signal.aborted) this.#totals.restarts++;
    }
  }

  async #runChild(runtime: string, signal: AbortSignal): Promise<ChildExit> {
    const { script, hostname } = this.#options;
    // Deno compares its network permission with the resolved address, so the child cannot bind a name.
    if (isIP(hostname) === 0) {
      const resolved = await lookup(hostname).catch(() => undefined);
      if (resolved === undefined || signal.aborted)
        return { reason: `cannot resolve the listen address ${hostname}`, stderr: '' };
      this.#address = resolved.address;
    }
    try {
      const onMessage = (message: PipeMessage): void => this.#receive(child, message);
      const child: ChildProcess = new ChildProcess({
        runtime,
        script,
        hostname: this.#address,
        port: this.#port,
        onMessage,
      });
      this.#child = child;
      this.#sendCertificate();
      return await child.exited;
    } catch (error) {
      return {
        reason: "the Deno runtime cannot be started; see the gateway's log",
        stderr: toFault(error).detail,
      };
    }
  }

  async #maintain(certificates: CertificateRotation, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#tickets.removeExpired();
      this.#child?.checkLiveness();
      if (await certificates.rotateIfDue()) this.#sendCertificate();
      this.#sleepIfUnused();
      await sleep(this.#options.clock, CHECK_EVERY_MS, signal);
    }
  }

  #sendCertificate(): void {
    if (this.#certificates === undefined) return;
    const { certificate: cert, key } = this.#certificates.current;
    const request: ListenRequest = { hostname: this.#address, port: this.#port, cert, key };
    this.#child?.send(MESSAGE.listen, 0, JSON.stringify(request));
  }

  #receive(child: ChildProcess, message: PipeMessage): void {
    switch (message.type) {
      case MESSAGE.status:
        return this.#recordStatus(JSON.parse(textOf(message)) as ChildStatus);
      case MESSAGE.session:
        return this.#openSession(child, message);
      case MESSAGE.stream:
        return this.#sessions.get(message.session)?.deliver(message.payload);
      case MESSAGE.close:
        return this.#endSession(message.session);
    }
  }

  #recordStatus({ port, residentBytes, dropped }: ChildStatus): void {
    this.#residentBytes = residentBytes;
    this.#totals.droppedConnections += dropped;
    const isKnown = this.#unavailable === undefined && this.#starting.signal.aborted;
    if (isKnown || this.#isClosed) return;
    this.#port = port;
    this.#unavailable = undefined;
    this.#options.logger.info({ quicPort: port, childPid: this.pid }, 'QUIC is available');
    this.#starting.abort();
  }

  #openSession(child: ChildProcess, message: PipeMessage): void {
    const session = new PipedSession(child, message.session);
    if (this.#isClosed) return session.close();
    const grant = this.#tickets.redeem(textOf(message));
    if (grant === undefined) {
      this.#totals.invalidTickets++;
      return session.close();
    }
    this.#sessions.set(message.session, session);
    this.#options.onSession(session, grant);
  }

  #endSession(id: number): void {
    const session = this.#sessions.get(id);
    this.#sessions.delete(id);
    session?.end();
  }

  /** A failure that repeats at every restart is logged once. */
  #fail({ reason, stderr }: ChildExit): void {
    if (reason !== this.#unavailable)
      this.#options.logger.warn({ reason, ...(stderr !== '' && { stderr }) }, 'QUIC is unavailable');
    this.#unavailable = reason;
  }
}
