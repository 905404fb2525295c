/**
 * The membership protocol, over Nest's TCP transport. Brokers exchange greetings to bootstrap or join a
 * cluster, and afterwards as heartbeats that carry their addresses. With certificates, a broker may greet and
 * join only under its own name, but may forward another broker's proposal.
 */
import { isInternal } from '@ringwatch/service';
import 'reflect-metadata';
import type { Socket } from 'node:net';
import type { Server } from 'node:tls';
import { Controller, Inject, Module, type DynamicModule, type ExecutionContext } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import {
  Ctx,
  MessagePattern,
  Payload,
  RpcException,
  TcpContext,
  type MicroserviceOptions,
} from '@nestjs/microservices';
import type { Greeting, MemberProfile } from '@ringwatch/cluster';
import { checkGreetingRequest, checkProposal, nameIn, type GreetingHandler } from '@ringwatch/cluster-node';
import { toFault, type Logger } from '@ringwatch/kernel';
import { isOtherUserSocket } from '@ringwatch/kernel/system';
import { PatternListener } from '@ringwatch/service/nest';
import { guardServer, serverOptions, peerRefusal, type Certificates } from '@ringwatch/tls';
import { BROKERS, GREET, MESSAGE_CHARS_MAX, PROPOSE, type ProposalAnswer } from './greeting-wire.ts';

/** The cluster port accepts broker certificates only. */
const PATTERN_RIGHTS = { 'PATTERN /greet': 'member', 'PATTERN /propose': 'member' } as const;

export interface GreetingOptions {
  readonly host: string;
  readonly port: number;
  readonly certificates?: Certificates | undefined;
  /** Refuses the loopback connections of users other than root and the one who runs this process. */
  readonly refusesOtherUsers?: boolean;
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
  if (options.refusesOtherUsers)
    strategy.unwrap<Server>().on('connection', (socket: Socket) => {
      if (isOtherUserSocket(socket)) socket.destroy();
    });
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
