/** The list of slow sources. */
import { existsSync } from 'node:fs';
import type { Clock, Logger } from '@ringwatch/kernel';
import { ContainerNames } from '../containers/container-names.ts';
import type { HostPaths } from '../host-paths.ts';
import { raidSource } from '../proc/mdstat.ts';
import { processSource } from '../proc/processes.ts';
import { Programs } from '../proc/programs.ts';
import { tcpStateSource } from '../proc/tcp.ts';
import { unameSource } from '../proc/uname.ts';
import { UserNames } from '../proc/user-names.ts';
import { CgroupDetails } from '../sys/cgroup-details.ts';
import { cgroupSource } from '../sys/cgroups.ts';
import { linkSource } from '../sys/links.ts';
import { memoryLimitSource } from '../sys/memory-limit.ts';
import { reportedInterfaces } from '../sys/net-interfaces.ts';
import { temperatureSource } from '../sys/temperatures.ts';
import { clockSyncSource } from '../systemd/clock-sync.ts';
import { SystemBus } from '../systemd/system-bus.ts';
import { unitSource } from '../systemd/units.ts';
import { TextfileSource } from '../textfile/textfile-source.ts';
import { bestEffort } from './best-effort.ts';
import type { SlowSource } from './extra-source.ts';

/** The sources that `--disable-source` accepts. */
export const OPTIONAL_SOURCES = [
  'tcp-states',
  'temperatures',
  'cgroups',
  'processes',
  'links',
  'kernel-details',
  'programs',
  'cgroup-details',
  'systemd',
  'clock',
  'raid',
  'memory-limit',
] as const;

export interface SlowSourceOptions {
  readonly disabledSources?: readonly (typeof OPTIONAL_SOURCES)[number][];
  readonly textfileDir?: string | undefined;
  /** Additional interfaces to report, by name. `wg*` matches a prefix. */
  readonly interfaces?: readonly string[];
  readonly hostId?: string;
  /** The socket of the Docker Engine API, for the names of containers. */
  readonly dockerSocket?: string | undefined;
}

/** Returns the enabled sources by name. The last ones are omitted first when a report is full. */
export function slowSources(
  paths: HostPaths,
  { disabledSources = [], textfileDir, interfaces, hostId, dockerSocket }: SlowSourceOptions,
  clock: Clock,
  logger: Logger,
): Record<string, SlowSource> {
  const users = new UserNames(`${paths.prefix}/etc/passwd`, paths.proc, clock);
  const programs = disabledSources.includes('programs') ? undefined : new Programs(paths.proc, users);
  const details = disabledSources.includes('cgroup-details')
    ? undefined
    : new CgroupDetails(paths.sys, users, new ContainerNames(paths, dockerSocket, logger));
  const sources: Record<string, SlowSource> = {
    uname: unameSource(paths, hostId),
    'tcp-states': tcpStateSource(paths.net),
    temperatures: temperatureSource(paths.sys),
    cgroups: cgroupSource(paths.sys, clock, details),
    processes: processSource(paths.proc, clock, programs),
    links: linkSource(paths.sys, reportedInterfaces(paths.sys, interfaces)),
  };
  if (textfileDir !== undefined) sources['textfile'] = new TextfileSource(textfileDir, logger);
  // These sources follow the text files, so that a script's series of the same name keeps its value.
  const optional = {
    raid: raidSource(paths.proc),
    'memory-limit': memoryLimitSource(paths),
    ...systemdSources(paths, disabledSources, clock, logger),
  };
  for (const [name, source] of Object.entries(optional)) sources[name] = bestEffort(name, source, logger);
  for (const name of disabledSources) delete sources[name];
  return sources;
}

function systemdSources(
  { prefix }: HostPaths,
  disabledSources: readonly string[],
  clock: Clock,
  logger: Logger,
): Record<string, SlowSource> {
  const run = `${prefix}/run`;
  if (!existsSync(`${run}/systemd/system`)) {
    const sources = ['systemd', 'clock'].filter((name) => !disabledSources.includes(name));
    if (sources.length > 0) logger.info({ sources }, 'skipped the sources that need systemd');
    return {};
  }
  // Each source has its own connection, because a call that times out closes it.
  const openBus = (): SystemBus => new SystemBus(`${run}/dbus/system_bus_socket`, clock);
  return { systemd: unitSource(run, openBus(), clock), clock: clockSyncSource(run, openBus(), clock) };
}
