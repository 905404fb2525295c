/** Shares a gateway's sign-outs through the brokers, and keeps a copy for a restart while they are down. */
import { join } from 'node:path';
import type { ChannelCredentials } from '@grpc/grpc-js';
import type { SignOuts } from '@ringwatch/access';
import { PACKAGE, packageDefinition } from '@ringwatch/contracts';
import { systemClock } from '@ringwatch/kernel/system';
import { SignOutExchange, type ServiceProcess } from '@ringwatch/service';
import { UnaryClients } from '@ringwatch/service/nest';
import { openSignOutFile } from '@ringwatch/sign-in';
import type { GatewayConfig } from '../config.ts';

export interface BrokerLink {
  readonly brokers: () => readonly string[];
  readonly credentials: ChannelCredentials;
}

/**
 * Resolves after the first exchange with the brokers.
 * @returns a function that saves the list and sends it to the brokers now. It never rejects.
 */
export async function shareSignOuts(
  service: ServiceProcess<GatewayConfig>,
  list: SignOuts,
  { brokers, credentials }: BrokerLink,
): Promise<() => Promise<void>> {
  const { config, lifecycle, logger } = service;
  const save = await openSignOutFile(join(config.dataDir, 'sign-outs.json'), list, logger);
  const rpc = { package: PACKAGE, packageDefinition, service: 'SignOutService', method: 'Exchange' };
  const clients = new UnaryClients({ ...rpc, credentials });
  let responses = 0;
  const exchange = new SignOutExchange({
    list,
    clock: systemClock,
    peers: brokers,
    call: (broker, request, signal) => clients.call(broker, request, signal, request.waitMs),
    onExchanged: (_broker, error) => {
      if (error === undefined) responses++;
      void save();
    },
    signal: lifecycle.signal,
  });
  lifecycle.on('close', 'sign-outs', () => {
    clients.close();
    return save();
  });
  await exchange.flush();
  void exchange.run();
  return async () => {
    const before = responses;
    await Promise.all([save(), exchange.flush()]);
    if (responses === before)
      logger.warn({}, 'no broker accepted a sign-out; other gateways learn of it when a broker does');
  };
}
