/**
 * Brokers ask each other who they are, by small commands over Nest's TCP transport: to found a cluster, to
 * join one, and from then on to know where the others are reached and who is silent. With certificates each
 * speaks for itself, and hands on what another one has asked of it.
 */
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
import type { ControlEntry, Greeting, MemberProfile } from '@ringwatch/cluster';
import { Fault, toFault, type Logger } from '@ringwatch/kernel';
import type { NodeId } from '@ringwatch/raft';
import { PatternListener } from '@ringwatch/service/nest';
import {
  clientOptions,
  guardServer,
  memberIn,
  serverOptions,
  strangerAt,
  type Certificates,
} from '@ringwatch/tls';
import { firstValueFrom, timeout } from 'rxjs';
import { nameIn } from './cluster-file.ts';
import { checkAsker, checkGreeting, checkProposal } from './greeting-checks.ts';

const GREET = 'greet';
const PROPOSE = 'propose';
/** The cluster port accepts broker certificates only. */
const PATTERN_RIGHTS = { 'PATTERN /greet': 'member', 'PATTERN /propose': 'member' } as const;
const ANSWER_TIMEOUT_MS = 1_000;
/** A change is answered when a majority has it, or the proposal has timed out. */
const PROPOSAL_TIMEOUT_MS = 10_000;
/** A greeting names each partition's replicas. */
const MESSAGE_CHARS_MAX = 4 * 1024 * 1024;

/** Who asks: a broker that has moved is not known by the address that the others ask. */
export interface Asker {
  readonly member: MemberProfile;
  /** The cluster that it belongs to. */
  readonly clusterId?: string | undefined;
  /** Its number there. */
  readonly nodeId?: NodeId;
  /** For how long it has not heard of each other member, by id, milliseconds. */
  readonly silentMs?: Readonly<Record<string, number>>;
  /** Unix seconds: its own store lacks reports up to then. */
  readonly lacksUntil?: number | undefined;
}

/** A change to the cluster, on its way to the broker that leads the control group. */
export interface Proposal {
  readonly clusterId: string;
  readonly entry: ControlEntry;
  /** It came from a member, which knew who leads: it is not handed on again. */
  readonly isHandedOn: boolean;
}

interface ProposalAnswer {
  readonly fault?: { readonly code: string; readonly reason: string; readonly detail: string };
}

/** What this broker says of itself, and does for the others. */
export interface GreetingHandler {
  readonly greet: (asker: Asker) => Greeting;
  /** @throws {Fault} why nothing has changed. */
  readonly propose: (proposal: Proposal) => Promise<void>;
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
  greet(@Payload() said: unknown, @Ctx() context: TcpContext): Greeting {
    const asker = checkAsker(said);
    checkSender(context, this.options, asker.member);
    return this.handler.greet(asker);
  }

  @MessagePattern(PROPOSE)
  async propose(@Payload() said: unknown, @Ctx() context: TcpContext): Promise<ProposalAnswer> {
    try {
      const proposal = checkProposal(said);
      const { entry, isHandedOn } = proposal;
      if (entry.kind === 'join' && !isHandedOn) checkSender(context, this.options, entry.member);
      await this.handler.propose(proposal);
      return {};
    } catch (error) {
      const { code, reason, detail } = toFault(error);
      return { fault: { code, reason, detail } };
    }
  }
}

/** @throws when the certificate of who asks is not that of `member`; without one, of any broker. */
function checkSender(context: TcpContext, { certificates }: GreetingOptions, member?: MemberProfile): void {
  if (certificates === undefined) return;
  const name = member === undefined ? undefined : nameIn(member.id);
  const { netSocket } = context.getSocketRef();
  const why = strangerAt(netSocket, certificates, { ...BROKERS, name });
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
      // Wrapped, for Nest calls what looks like one of its own lifecycle methods.
      providers: [
        { provide: HANDLER, useValue: { greet: handler.greet, propose: handler.propose } },
        { provide: OPTIONS, useValue: options },
      ],
    };
  }
}

/** Answers the other brokers. @returns how to stop. */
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
  // With each message, too: a certificate may expire while its connection lasts.
  const canActivate = (context: ExecutionContext): boolean => {
    checkSender(context.switchToRpc().getContext<TcpContext>(), options);
    return true;
  };
  await app.useGlobalGuards({ canActivate }).listen();
  logger?.debug({ routes: strategy.routes }, 'routes');
  return () => app.close();
}

/** A greeting, and how far its broker's clock is ahead of this one's: milliseconds, NaN where unknown. */
export type Answer = Greeting & { readonly offsetMs: number };

const BROKERS = { roles: ['broker'] } as const;

interface Contact {
  readonly client: ClientProxy;
  /** Whom the certificate at the other end names; undefined without one. */
  name?: string | undefined;
}

/** Asks other brokers. */
export class Greeter {
  readonly #contacts = new Map<string, Contact>();

  constructor(private readonly certificates?: Certificates) {}

  /** What each of `addresses` (`host:port`) answers `asker` within a second; undefined for none. */
  async ask(asker: Asker, addresses: readonly string[]): Promise<ReadonlyMap<string, Answer | undefined>> {
    const answers = Array.from(new Set(addresses), async (address) => {
      const askedMs = Date.now();
      const answer = this.#send<unknown>(address, GREET, asker, ANSWER_TIMEOUT_MS);
      const said = await answer.then(checkGreeting).catch(() => undefined);
      const greeting = said !== undefined && this.#isOf(address, said.member) ? said : undefined;
      const offsetMs = (greeting?.timeMs ?? Number.NaN) - (askedMs + Date.now()) / 2;
      return [address, greeting && { ...greeting, offsetMs }] as const;
    });
    return new Map(await Promise.all(answers));
  }

  /** Has the broker at `address` change the cluster. @throws {Fault} why nothing came of it, if it knows. */
  async propose(address: string, proposal: Proposal): Promise<void> {
    let answer: ProposalAnswer;
    try {
      answer = await this.#send<ProposalAnswer>(address, PROPOSE, proposal, PROPOSAL_TIMEOUT_MS);
    } catch (error) {
      const detail = `${address} has not answered`;
      throw new Fault('deadline_exceeded', detail, { reason: 'peer_silent', cause: error });
    }
    if (answer.fault === undefined) return;
    const { code, reason, detail } = answer.fault;
    throw new Fault(faultCodeOf(code), detail, { reason });
  }

  close(): void {
    for (const address of this.#contacts.keys()) this.#hangUp(address);
  }

  #isOf(address: string, { id }: MemberProfile): boolean {
    return this.certificates === undefined || this.#contacts.get(address)?.name === nameIn(id);
  }

  #send<T>(address: string, pattern: string, message: object, timeoutMs: number): Promise<T> {
    let contact = this.#contacts.get(address);
    if (contact === undefined) {
      contact = contactAt(address, this.certificates);
      this.#contacts.set(address, contact);
    }
    const answer = firstValueFrom(contact.client.send<T>(pattern, message).pipe(timeout(timeoutMs)));
    // After a while without the network TCP waits for longer than another connection takes.
    answer.catch(() => this.#hangUp(address));
    return answer;
  }

  #hangUp(address: string): void {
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
