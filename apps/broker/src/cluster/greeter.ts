/**
 * The client side of the membership protocol. A connection is replaced whenever a request on it fails. It
 * stays open for its other requests, because a proposal may take longer than a greeting.
 */
import type { Socket } from 'node:net';
import type { PeerCertificate } from 'node:tls';
import { ClientTCP } from '@nestjs/microservices';
import { faultCodeOf } from '@ringwatch/broker-client';
import type { Greeting, MemberProfile } from '@ringwatch/cluster';
import {
  checkGreeting,
  nameIn,
  type Answer,
  type GreetingClient,
  type GreetingRequest,
  type Proposal,
} from '@ringwatch/cluster-node';
import { Fault, parseHostPort, silentLogger, type Logger } from '@ringwatch/kernel';
import { clientOptions, memberIn, type Certificates } from '@ringwatch/tls';
import { firstValueFrom, timeout } from 'rxjs';
import { BROKERS, GREET, MESSAGE_CHARS_MAX, PROPOSE, type ProposalAnswer } from './greeting-wire.ts';

const GREETING_TIMEOUT_MS = 1_000;
/** A proposal is answered when a quorum has committed it, or when it times out. */
const PROPOSAL_TIMEOUT_MS = 10_000;
/** Far above the size of a cluster. Beyond it, failures may be logged again. */
const LOGGED_ADDRESSES_MAX = 256;

/** Nest only ends its socket, which on a dead path stays open until TCP gives up. */
class AbortingClient extends ClientTCP {
  override close(): void {
    const socket: Socket | undefined = this.socket?.netSocket;
    super.close();
    socket?.destroy();
  }

  /** {@link Greeter} logs each cause once, whereas Nest would log each attempt. */
  override handleError(): void {}
}

interface Contact {
  readonly client: AbortingClient;
  /** The name in the peer's certificate; undefined without certificates. */
  name?: string | undefined;
  requestsInFlight: number;
}

export class Greeter implements GreetingClient {
  readonly #contacts = new Map<string, Contact>();
  /** The replaced connections that have requests in flight. */
  readonly #draining = new Set<Contact>();
  /** By address: the cause of the failure that was logged last. */
  readonly #loggedCauses = new Map<string, string>();

  constructor(
    private readonly certificates?: Certificates,
    private readonly logger: Logger = silentLogger,
  ) {}

  async ask(
    asker: GreetingRequest,
    addresses: readonly string[],
  ): Promise<ReadonlyMap<string, Answer | undefined>> {
    const answers = Array.from(new Set(addresses), async (address) => {
      const sentMs = Date.now();
      const message = await this.#greet(address, asker);
      const greeting =
        message !== undefined && this.#matchesCertificate(address, message.member) ? message : undefined;
      const offsetMs = (greeting?.timeMs ?? Number.NaN) - (sentMs + Date.now()) / 2;
      return [address, greeting && { ...greeting, offsetMs }] as const;
    });
    return new Map(await Promise.all(answers));
  }

  async propose(address: string, proposal: Proposal): Promise<void> {
    let answer: ProposalAnswer;
    try {
      answer = await this.#send<ProposalAnswer>(address, PROPOSE, proposal, PROPOSAL_TIMEOUT_MS);
    } catch (error) {
      const detail = `broker ${address} did not respond`;
      throw new Fault('deadline_exceeded', detail, { reason: 'peer_silent', cause: error });
    }
    if (answer.fault === undefined) return;
    const { code, reason, detail } = answer.fault;
    throw new Fault(faultCodeOf(code), detail, { reason });
  }

  close(): void {
    for (const { client } of [...this.#contacts.values(), ...this.#draining]) client.close();
    this.#contacts.clear();
    this.#draining.clear();
  }

  async #greet(address: string, asker: GreetingRequest): Promise<Greeting | undefined> {
    try {
      const greeting = checkGreeting(await this.#send(address, GREET, asker, GREETING_TIMEOUT_MS));
      this.#loggedCauses.delete(address);
      return greeting;
    } catch (error) {
      this.#logFailure(address, error as NodeJS.ErrnoException);
      return undefined;
    }
  }

  /** It is no warning, because brokers that start together open their ports at different times. */
  #logFailure(address: string, { message, code }: NodeJS.ErrnoException): void {
    // The error for a name with several addresses has no message.
    const cause = message || String(code);
    if (this.#loggedCauses.get(address) === cause) return;
    if (this.#loggedCauses.size >= LOGGED_ADDRESSES_MAX) this.#loggedCauses.clear();
    this.#loggedCauses.set(address, cause);
    this.logger.info({ address, cause }, 'cannot reach the cluster port of a broker');
  }

  #matchesCertificate(address: string, { id }: MemberProfile): boolean {
    return this.certificates === undefined || this.#contacts.get(address)?.name === nameIn(id);
  }

  async #send<T>(address: string, pattern: string, message: object, timeoutMs: number): Promise<T> {
    const contact = this.#contacts.getOrInsertComputed(address, () => contactAt(address, this.certificates));
    contact.requestsInFlight++;
    try {
      return await firstValueFrom(contact.client.send<T>(pattern, message).pipe(timeout(timeoutMs)));
    } catch (error) {
      // After a network outage, TCP backoff takes longer than a new connection.
      if (this.#contacts.get(address) === contact) this.#replace(address, contact);
      throw error;
    } finally {
      contact.requestsInFlight--;
      if (contact.requestsInFlight === 0 && this.#draining.delete(contact)) contact.client.close();
    }
  }

  #replace(address: string, contact: Contact): void {
    this.#contacts.delete(address);
    this.#draining.add(contact);
  }
}

function contactAt(address: string, certificates: Certificates | undefined): Contact {
  const target = parseHostPort(address);
  if (target === undefined)
    throw new Fault('invalid_argument', `invalid broker address "${address}": expected host:port`);
  const tlsOptions = certificates && clientOptions(certificates, BROKERS);
  const client = new AbortingClient({
    ...target,
    maxBufferSize: MESSAGE_CHARS_MAX,
    ...(tlsOptions && {
      tlsOptions: {
        ...tlsOptions,
        checkServerIdentity: (host: string, certificate: PeerCertificate) => {
          contact.name = memberIn(certificate.subjectaltname)?.name;
          return tlsOptions.checkServerIdentity?.(host, certificate);
        },
      },
    }),
  });
  const contact: Contact = { client, requestsInFlight: 0 };
  return contact;
}
