/** The fields of uname(2), from `/proc/sys/kernel`. */
import { machine } from 'node:os';
import { NO_READING, type SlowSource } from '../extra/extra-source.ts';
import type { HostPaths } from '../host-paths.ts';
import { ifPresent, readText } from '../read-text.ts';
import { Samples } from './samples.ts';

export function unameSource({ proc, prefix }: HostPaths, hostId: string | undefined): SlowSource {
  const field = (name: string): string =>
    ifPresent(() => readText(`${proc}/sys/kernel/${name}`))?.trim() ?? '';
  return {
    periodMs: 60_000,
    async read() {
      const sysname = field('ostype');
      if (sysname === '') return NO_READING;
      // Even in the machine's `/proc`, a container reads its own host name.
      const nodename = prefix === '' ? field('hostname') : '';
      const samples = new Samples();
      samples.add('uname_info', 1, {
        sysname,
        release: field('osrelease'),
        version: field('version'),
        machine: machine(),
        domainname: field('domainname'),
        // Without the name, similar hosts share a schema.
        nodename: nodename === hostId ? '' : nodename,
      });
      return samples;
    },
  };
}
