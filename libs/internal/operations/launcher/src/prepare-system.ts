/** The steps around the start of the apps that claim and record the addresses of a system. */
import { fileURLToPath } from 'node:url';
import type { RunningSystem } from './summary/announce.ts';
import { mainOf } from './processes/app-bundles.ts';
import { describeRunningSystem } from './folder/data-folder.ts';
import { Endpoints } from './endpoints.ts';
import {
  describeClosedListeners,
  findMove,
  writeListenRecord,
  type ListenRecord,
} from './listen/listen-record.ts';
import { describeMovedAddress } from './listen/listen-summary.ts';
import { prepareLocalAccess } from './local-access.ts';
import { choosePorts, isExposed } from './ports.ts';
import { LocalServices } from './services/local-services.ts';
import { findServicePrograms } from './services/service-programs.ts';
import type { StartOptions } from './start-options.ts';

export interface PreparedSystem extends Pick<
  RunningSystem,
  'options' | 'endpoints' | 'services' | 'secured' | 'local'
> {
  readonly warnings: readonly string[];
}

/** Chooses the ports, creates the secrets, and starts the servers of `--with-services`. */
export async function prepareSystem(
  given: StartOptions,
  { bundle, env }: { readonly bundle: URL; readonly env: NodeJS.ProcessEnv },
  before: ListenRecord | undefined,
): Promise<PreparedSystem> {
  const { data, portBase, brokers, listen } = given;
  const services =
    given.services === undefined
      ? undefined
      : await LocalServices.open(data, given.services, await findServicePrograms(bundle, env['PATH'] ?? ''));
  const exposure = listen && { address: listen.address, known: before?.ports ?? {} };
  const endpoints = new Endpoints(
    await choosePorts(portBase, brokers, services?.standardPorts, exposure),
    listen,
  );
  const secured =
    listen &&
    new (await import('./listen/secured-system.ts')).SecuredSystem({ data, brokers, listen, endpoints });
  // New certificates would break a system that already runs on this folder.
  const running = secured && describeRunningSystem(data);
  if (running !== undefined) throw new Error(running);
  const warnings = (await secured?.prepare(mainOf(fileURLToPath(bundle), 'agent'))) ?? [];
  const local = await prepareLocalAccess(given, env);
  warnings.push(...(local?.warnings ?? []));
  const urls = await services?.start(endpoints.ports);
  return { options: { ...given, ...urls }, endpoints, services, secured, local, warnings };
}

/** Saves the addresses that agents use. @returns a warning if enrolled agents may not reach them. */
export async function recordListeners(
  data: string,
  { listen, ports }: Endpoints,
  before: ListenRecord | undefined,
): Promise<string | undefined> {
  if (listen === undefined) return before && describeClosedListeners(before);
  const record = {
    ...listen,
    ports: Object.fromEntries(Object.entries(ports).filter(([name]) => isExposed(name))),
  };
  const move = findMove(before, record);
  await writeListenRecord(data, { ...record, move: move ?? before?.move });
  return before && move && describeMovedAddress(before, move);
}
