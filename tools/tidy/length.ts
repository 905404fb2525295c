/** Limits the width of lines, which the formatter does not do for comments and strings. */
import type { Finding, Workspace } from './workspace.ts';

const LINE_COLUMNS_MAX = 110;

export function* length(workspace: Workspace): Generator<Finding> {
  for (const path of workspace.code) {
    const lines = (workspace.files.get(path) ?? '').split('\n');
    for (const [i, line] of lines.entries()) {
      if (line.length <= LINE_COLUMNS_MAX) continue;
      yield {
        rule: 'line-length',
        path,
        line: i + 1,
        message: `${line.length} columns, at most ${LINE_COLUMNS_MAX}`,
      };
    }
  }
}
