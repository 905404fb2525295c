/** Shares a gateway's sign-outs through the brokers, and keeps a copy for a restart while they are down. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ChannelCredentials } from '@grpc/grpc-js';
import type { SignOut, SignOuts } from '@ringwatch/access/internal';
import { PACKAGE, packageDefinition } from '@ringwatch/contracts';
import { replaceFile, systemClock } from '@ringwatch/kernel/system';
import type { ServiceProcess } from '@ringwatch/service';
import { SignOutExchange } from '@ringwatch/service/internal';
import { UnaryClients } from '@ringwatch/service/nest';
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
  const { lifecycle, logger } = service;
  const save = await openFile(service, list);
  const rpc = { package: PACKAGE, packageDefinition, service: 'SignOutService', method: 'Exchange' };
  const clients = new UnaryClients({ ...rpc, credentials });
  let responses = 0;
  const exchange = new SignOutExchange({
    list,
    clock: systemClock,
    peers: brokers,
    call: (broker, request, signal) => clients.call(broker, request, signal),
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

/** Loads the saved list. @returns a function that saves the list if it has changed. */
async function openFile(
  { config, logger }: ServiceProcess<GatewayConfig>,
  list: SignOuts,
): Promise<() => Promise<void>> {
  const path = join(config.dataDir, 'sign-outs.json');
  try {
    list.merge(JSON.parse(await readFile(path, 'utf8')) as SignOut[], systemClock.nowMs());
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      logger.warn({ path, error }, 'cannot read the saved sign-outs; using only those of the brokers');
  }
  let savedDigest = list.digest;
  let saving = Promise.resolve();
  const write = async (): Promise<void> => {
    if (list.digest === savedDigest) return;
    savedDigest = list.digest;
    await replaceFile(path, JSON.stringify(list.entries)).catch((error: unknown) =>
      logger.warn({ path, error }, 'cannot save the sign-outs'),
    );
  };
  return () => (saving = saving.then(write));
}
