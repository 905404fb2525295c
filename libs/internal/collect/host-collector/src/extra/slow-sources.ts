/** The list of slow sources. */
import type { Clock, Logger } from '@ringwatch/kernel';
import type { HostPaths } from '../host-paths.ts';
import { processSource } from '../proc/processes.ts';
import { tcpStateSource } from '../proc/tcp.ts';
import { unameSource } from '../proc/uname.ts';
import { cgroupSource } from '../sys/cgroups.ts';
import { linkSource } from '../sys/links.ts';
import { reportedInterfaces } from '../sys/net-interfaces.ts';
import { temperatureSource } from '../sys/temperatures.ts';
import { TextfileSource } from '../textfile/textfile-source.ts';
import type { SlowSource } from './extra-source.ts';

/** The sources that `--disable-source` accepts. */
export const OPTIONAL_SOURCES = [
  'tcp-states',
  'temperatures',
  'cgroups',
  'processes',
  'links',
  'kernel-details',
] as const;

export interface SlowSourceOptions {
  readonly disabledSources?: readonly (typeof OPTIONAL_SOURCES)[number][];
  readonly textfileDir?: string | undefined;
  /** Additional interfaces to report, by name. `wg*` matches a prefix. */
  readonly interfaces?: readonly string[];
  readonly hostId?: string;
}

/** Returns the enabled sources by name. The last ones are omitted first when a report is full. */
export function slowSources(
  paths: HostPaths,
  { disabledSources = [], textfileDir, interfaces, hostId }: SlowSourceOptions,
  clock: Clock,
  logger: Logger,
): Record<string, SlowSource> {
  const sources: Record<string, SlowSource> = {
    uname: unameSource(paths, hostId),
    'tcp-states': tcpStateSource(paths.net),
    temperatures: temperatureSource(paths.sys),
    cgroups: cgroupSource(paths.sys, clock),
    processes: processSource(paths.proc, clock),
    links: linkSource(paths.sys, reportedInterfaces(paths.sys, interfaces)),
  };
  for (const name of disabledSources) delete sources[name];
  if (textfileDir !== undefined) sources['textfile'] = new TextfileSource(textfileDir, logger);
  return sources;
}
