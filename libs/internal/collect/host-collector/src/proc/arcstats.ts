/** Parses `/proc/spl/kstat/zfs/arcstats`, whose lines have a name, a type and a value. */
import { fieldsOf, type Samples } from './samples.ts';

export function addArcstats(text: string, samples: Samples): void {
  for (const [name, , value] of fieldsOf(text)) {
    if (name === 'size') samples.add('zfs_arc_size_bytes', Number(value));
    if (name === 'c_min') samples.add('zfs_arc_min_bytes', Number(value));
  }
}
