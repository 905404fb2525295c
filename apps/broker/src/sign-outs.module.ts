/** Relays the gateways' lists of signed-out sessions. */
import type { ChannelCredentials } from '@grpc/grpc-js';
import { Controller, Inject, Module, type DynamicModule } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { SignOuts } from '@ringwatch/access';
import { PACKAGE, packageDefinition } from '@ringwatch/contracts';
import { systemClock } from '@ringwatch/kernel/system';
import {
  respondToExchange,
  SignOutExchange,
  type ServiceProcess,
  type SignOutMessage,
} from '@ringwatch/service';
import { UnaryClients } from '@ringwatch/service/nest';
import type { ClusterView } from './cluster/cluster-view.ts';

export interface SignOutParts {
  readonly process: Pick<ServiceProcess, 'lifecycle'>;
  readonly view: ClusterView;
  /** For calls to other brokers. */
  readonly credentials: ChannelCredentials;
}

const STATE = Symbol('SignOutState');

@Controller()
class SignOutsController {
  constructor(@Inject(STATE) private readonly state: Parameters<typeof respondToExchange>[1]) {}

  @GrpcMethod('SignOutService', 'Exchange')
  exchange(request: SignOutMessage): Promise<SignOutMessage> {
    return respondToExchange(request, this.state);
  }
}

@Module({})
export class SignOutsModule {
  /** Also starts the exchange with the other brokers, because gateways may use different brokers. */
  static of({ process: { lifecycle }, view, credentials }: SignOutParts): DynamicModule {
    const list = new SignOuts();
    const state = { list, clock: systemClock, signal: lifecycle.signal };
    const rpc = { package: PACKAGE, packageDefinition, service: 'SignOutService', method: 'Exchange' };
    const clients = new UnaryClients({ ...rpc, credentials });
    lifecycle.on('close', 'sign-outs', () => clients.close());
    const otherBrokers = (): string[] =>
      view.read().members.flatMap(({ id, addresses }) => (id === view.self ? [] : (addresses['grpc'] ?? [])));
    void new SignOutExchange({
      ...state,
      // A broker with an empty list stays silent. The brokers that have entries call it.
      peers: () => (list.digest === '' ? [] : otherBrokers()),
      call: (broker, request, signal) => clients.call(broker, request, signal, request.waitMs),
    }).run();
    return {
      module: SignOutsModule,
      controllers: [SignOutsController],
      providers: [{ provide: STATE, useValue: state }],
    };
  }
}
