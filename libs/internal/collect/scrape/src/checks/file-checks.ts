/** Connects the checks of a target file to discovery. The reader loads only for a file that has checks. */
import type { ReadChecks } from '../discovery/target-file.ts';
import type { Target } from '../target.ts';
import type { FileCheckOptions } from './check-groups.ts';

export function fileChecksOf(options: FileCheckOptions): ReadChecks<Target> {
  return async (groups, file) => {
    const { readCheckGroups } = await import('./check-groups.ts');
    return readCheckGroups(groups, file, options);
  };
}
