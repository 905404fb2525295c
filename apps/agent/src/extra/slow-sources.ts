/** The list of slow sources. */
import type { Clock, Logger } from '@ringwatch/kernel';
import type { HostPaths } from '../host-paths.ts';
import { processSource } from '../proc/processes.ts';
import { tcpStateSource } from '../proc/tcp.ts';
import { cgroupSource } from '../sys/cgroups.ts';
import { temperatureSource } from '../sys/temperatures.ts';
import { TextfileSource } from '../textfile/textfile-source.ts';
import type { SlowSource } from './extra-source.ts';

/** The sources that `--disable-source` accepts. */
export const OPTIONAL_SOURCES = ['tcp-states', 'temperatures', 'cgroups', 'processes'] as const;

export interface SlowSourceOptions {
  readonly disabledSources?: readonly (typeof OPTIONAL_SOURCES)[number][];
  readonly textfileDir?: string | undefined;
}

/** Returns the enabled sources by name. The last ones are omitted first when a report is full. */
export function slowSources(
  paths: HostPaths,
  { disabledSources = [], textfileDir }: SlowSourceOptions,
  clock: Clock,
  logger: Logger,
): Record<string, SlowSource> {
  const sources: Record<string, SlowSource> = {
    'tcp-states': tcpStateSource(paths.net),
    temperatures: temperatureSource(paths.sys),
    cgroups: cgroupSource(paths.sys, clock),
    processes: processSource(paths.proc, clock),
  };
  for (const name of disabledSources) delete sources[name];
  if (textfileDir !== undefined) sources['textfile'] = new TextfileSource(textfileDir, logger);
  return sources;
}
