/**
 * The membership protocol, over Nest's TCP transport. Brokers exchange greetings to bootstrap or join a
 * cluster, and afterwards as heartbeats that carry their addresses. With certificates, a broker may greet and
 * join only under its own name, but may forward another broker's proposal.
 */
import { isInternal } from '@ringwatch/service';
import 'reflect-metadata';
import type { PeerCertificate, Server } from 'node:tls';
import { Controller, Inject, Module, type DynamicModule, type ExecutionContext } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import {
  ClientProxyFactory,
  Ctx,
  MessagePattern,
  Payload,
  RpcException,
  TcpContext,
  Transport,
  type ClientProxy,
  type MicroserviceOptions,
} from '@nestjs/microservices';
import { faultCodeOf } from '@ringwatch/broker-client';
import type { Greeting, MemberProfile } from '@ringwatch/cluster';
import {
  checkGreeting,
  checkGreetingRequest,
  checkProposal,
  nameIn,
  type Answer,
  type GreetingClient,
  type GreetingHandler,
  type GreetingRequest,
  type Proposal,
} from '@ringwatch/cluster-node';
import { Fault, toFault, type Logger } from '@ringwatch/kernel';
import { PatternListener } from '@ringwatch/service/nest';
import {
  clientOptions,
  guardServer,
  memberIn,
  serverOptions,
  peerRefusal,
  type Certificates,
} from '@ringwatch/tls';
import { firstValueFrom, timeout } from 'rxjs';

const GREET = 'greet';
const PROPOSE = 'propose';
/** The cluster port accepts broker certificates only. */
const PATTERN_RIGHTS = { 'PATTERN /greet': 'member', 'PATTERN /propose': 'member' } as const;
const GREETING_TIMEOUT_MS = 1_000;
/** A proposal is answered when a quorum has committed it, or when it times out. */
const PROPOSAL_TIMEOUT_MS = 10_000;
/** Large enough for a greeting, which lists the replicas of every partition. */
const MESSAGE_CHARS_MAX = 4 * 1024 * 1024;

interface ProposalAnswer {
  readonly fault?: { readonly code: string; readonly reason: string; readonly detail: string };
}

export interface GreetingOptions {
  readonly host: string;
  readonly port: number;
  readonly certificates?: Certificates | undefined;
  readonly logger?: Logger;
}

const HANDLER = Symbol('GreetingHandler');
const OPTIONS = Symbol('GreetingOptions');

@Controller()
class GreetingController {
  constructor(
    @Inject(HANDLER) private readonly handler: GreetingHandler,
    @Inject(OPTIONS) private readonly options: GreetingOptions,
  ) {}

  @MessagePattern(GREET)
  greet(@Payload() message: unknown, @Ctx() context: TcpContext): Greeting {
    const asker = checkGreetingRequest(message);
    checkSender(context, this.options, asker.member);
    return this.handler.greet(asker);
  }

  @MessagePattern(PROPOSE)
  async propose(@Payload() message: unknown, @Ctx() context: TcpContext): Promise<ProposalAnswer> {
    try {
      const proposal = checkProposal(message);
      const { entry, isHandedOn } = proposal;
      if (entry.kind === 'join' && !isHandedOn) checkSender(context, this.options, entry.member);
      await this.handler.propose(proposal);
      return {};
    } catch (error) {
      const { code, reason, detail } = toFault(error);
      if (isInternal(code)) this.options.logger?.error({ error }, 'a proposal failed with an internal error');
      return { fault: { code, reason, detail } };
    }
  }
}

/** @throws unless the sender's certificate belongs to `member`, or to any broker if `member` is absent. */
function checkSender(context: TcpContext, { certificates }: GreetingOptions, member?: MemberProfile): void {
  if (certificates === undefined) return;
  const name = member === undefined ? undefined : nameIn(member.id);
  const { netSocket } = context.getSocketRef();
  const why = peerRefusal(netSocket, certificates, { ...BROKERS, name });
  if (why === undefined) return;
  certificates.refused(why, { address: netSocket.remoteAddress });
  throw new RpcException(why);
}

@Module({})
class GreetingModule {
  static of(handler: GreetingHandler, options: GreetingOptions): DynamicModule {
    return {
      module: GreetingModule,
      controllers: [GreetingController],
      // Wrapped, because Nest calls provider methods that are named like its lifecycle hooks.
      providers: [
        { provide: HANDLER, useValue: { greet: handler.greet, propose: handler.propose } },
        { provide: OPTIONS, useValue: options },
      ],
    };
  }
}

/**
 * Listens on the cluster port.
 * @returns a function that closes the listener.
 */
export async function listenForGreetings(
  handler: GreetingHandler,
  options: GreetingOptions,
): Promise<() => Promise<void>> {
  const { host, port, certificates, logger } = options;
  const module = GreetingModule.of(handler, options);
  const tlsOptions = certificates && serverOptions(certificates);
  const listening = { host, port, maxBufferSize: MESSAGE_CHARS_MAX, ...(tlsOptions && { tlsOptions }) };
  const strategy = new PatternListener(listening, PATTERN_RIGHTS);
  if (certificates !== undefined) guardServer(strategy.unwrap<Server>(), certificates, BROKERS);
  const app = await NestFactory.createMicroservice<MicroserviceOptions>(module, { strategy, logger: false });
  // Check every message too, because a certificate may expire during a connection.
  const canActivate = (context: ExecutionContext): boolean => {
    checkSender(context.switchToRpc().getContext<TcpContext>(), options);
    return true;
  };
  await app.useGlobalGuards({ canActivate }).listen();
  logger?.debug({ routes: strategy.routes }, 'routes');
  return () => app.close();
}

const BROKERS = { roles: ['broker'] } as const;

interface Contact {
  readonly client: ClientProxy;
  /** The name in the peer's certificate; undefined without certificates. */
  name?: string | undefined;
}

/** The client side of the membership protocol. */
export class Greeter implements GreetingClient {
  readonly #contacts = new Map<string, Contact>();

  constructor(private readonly certificates?: Certificates) {}

  async ask(
    asker: GreetingRequest,
    addresses: readonly string[],
  ): Promise<ReadonlyMap<string, Answer | undefined>> {
    const answers = Array.from(new Set(addresses), async (address) => {
      const sentMs = Date.now();
      const answer = this.#send<unknown>(address, GREET, asker, GREETING_TIMEOUT_MS);
      const message = await answer.then(checkGreeting).catch(() => undefined);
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
    for (const address of this.#contacts.keys()) this.#disconnect(address);
  }

  #matchesCertificate(address: string, { id }: MemberProfile): boolean {
    return this.certificates === undefined || this.#contacts.get(address)?.name === nameIn(id);
  }

  #send<T>(address: string, pattern: string, message: object, timeoutMs: number): Promise<T> {
    let contact = this.#contacts.get(address);
    if (contact === undefined) {
      contact = contactAt(address, this.certificates);
      this.#contacts.set(address, contact);
    }
    const answer = firstValueFrom(contact.client.send<T>(pattern, message).pipe(timeout(timeoutMs)));
    // Reconnect after a failure: after a network outage, TCP backoff takes longer than a new connection.
    answer.catch(() => this.#disconnect(address));
    return answer;
  }

  #disconnect(address: string): void {
    void this.#contacts.get(address)?.client.close();
    this.#contacts.delete(address);
  }
}

function contactAt(address: string, certificates: Certificates | undefined): Contact {
  const colon = address.lastIndexOf(':');
  const tlsOptions = certificates && clientOptions(certificates, BROKERS);
  const client = ClientProxyFactory.create({
    transport: Transport.TCP,
    options: {
      host: address.slice(0, colon),
      port: Number(address.slice(colon + 1)),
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
    },
  });
  const contact: Contact = { client };
  return contact;
}
