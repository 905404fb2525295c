/** Parses `/proc/sys/fs/file-nr`: allocated file handles, free handles (always 0), and the limit. */
import { fieldsOf, type Samples } from './samples.ts';

export function addFileNr(text: string, samples: Samples): void {
  const [allocated, , limit] = fieldsOf(text)[0] ?? [];
  samples.add('open_files', Number(allocated));
  samples.add('open_files_limit', Number(limit));
}
