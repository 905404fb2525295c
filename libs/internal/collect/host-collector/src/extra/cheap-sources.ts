/** The sources of extra series that are read for every report. A kernel may lack any of their files. */
import { existsSync } from 'node:fs';
import type { HostPaths } from '../host-paths.ts';
import { addArcstats } from '../proc/arcstats.ts';
import { addFileNr } from '../proc/file-nr.ts';
import { addMemoryDetails, addNetstat, addSockstat, addVmstat } from '../proc/kernel-details.ts';
import { addPressure, PRESSURE_RESOURCES } from '../proc/pressure.ts';
import type { Samples } from '../proc/samples.ts';
import { addSnmp } from '../proc/tcp.ts';
import { ifPresent, readText } from '../read-text.ts';
import type { SlowSourceOptions } from './slow-sources.ts';

export type Source = (samples: Samples) => void;
type Parser = (text: string, samples: Samples) => void;

export function cheapSources(
  { proc, net }: HostPaths,
  { disabledSources = [] }: SlowSourceOptions,
): ReadonlyMap<string, Source> {
  const sources = new Map<string, Source>();
  const add = (name: string, path: string, parse: Parser): void => {
    let wasAbsent = false;
    sources.set(name, (samples) => {
      // The error of a failed read costs more than most reads.
      if (wasAbsent && !existsSync(path)) return;
      const text = ifPresent(() => readText(path));
      wasAbsent = text === undefined;
      parse(text ?? '', samples);
    });
  };
  for (const resource of PRESSURE_RESOURCES)
    add(`pressure/${resource}`, `${proc}/pressure/${resource}`, (text, samples) =>
      addPressure(resource, text, samples),
    );
  add('arcstats', `${proc}/spl/kstat/zfs/arcstats`, addArcstats);
  add('file-nr', `${proc}/sys/fs/file-nr`, addFileNr);
  add('snmp', `${net}/snmp`, addSnmp);
  add('nf_conntrack_count', `${proc}/sys/net/netfilter/nf_conntrack_count`, integerAs('conntrack_entries'));
  add('nf_conntrack_max', `${proc}/sys/net/netfilter/nf_conntrack_max`, integerAs('conntrack_entries_limit'));
  if (disabledSources.includes('kernel-details')) return sources;
  add('details of meminfo', `${proc}/meminfo`, addMemoryDetails);
  add('vmstat', `${proc}/vmstat`, addVmstat);
  add('details of snmp', `${net}/snmp`, addNetstat);
  add('netstat', `${net}/netstat`, addNetstat);
  add('sockstat', `${net}/sockstat`, addSockstat);
  return sources;
}

function integerAs(metric: string): Parser {
  return (text, samples) => samples.add(metric, Number.parseInt(text, 10));
}
