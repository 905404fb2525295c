/** Generates the last section of docs/reference/errors.md, and keeps the text before it. */
import { globSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { findReasons } from './fault-reasons.ts';
import { importSources } from './import-sources.ts';
import { listLibraries } from './services/projects.mjs';

const root = dirname(import.meta.dirname);
const LIBRARIES = listLibraries(root).filter((folder) => basename(folder) !== 'testing');
const SERVERS = 'apps/{agent,broker,config-sync,visualization-gateway}';
const SOURCES = [...LIBRARIES, SERVERS].map((folder) => `${folder}/src/**/*.ts`);
const NOT_PRODUCT = /\.(spec|suite|bench)\.ts$|\/fake[^/]*$|\/gen\//;
const HEADING = '## All codes and reasons';

interface StatusMapping {
  readonly FAULT_CODES: readonly string[];
  readonly httpStatusOf: (fault: { code: string; reason: string }) => number;
}

export async function errorsPage(): Promise<string> {
  const { FAULT_CODES, httpStatusOf } = (await importSources(`
    export { FAULT_CODES } from './libs/internal/platform/kernel/src/fault.ts';
    export { httpStatusOf } from './libs/internal/runtime/service/src/fault-mapping.ts';
  `)) as StatusMapping;
  const paths = globSync(SOURCES, { cwd: root }).filter((path) => !NOT_PRODUCT.test(path));
  const reasons = findReasons(paths.map((path) => join(root, path)));
  const rows = FAULT_CODES.map((code) => {
    const status = httpStatusOf({ code, reason: code });
    const names = [...(reasons.get(code) ?? [])].sort().map((reason) => {
      const own = httpStatusOf({ code, reason });
      return own === status ? `\`${reason}\`` : `\`${reason}\` (${own})`;
    });
    return `| \`${code}\` | ${status} | ${names.join(', ')} |`;
  });
  const page = readFileSync(join(root, 'docs/reference/errors.md'), 'utf8');
  const [explanations = ''] = page.split(HEADING);
  return [
    explanations + HEADING,
    '',
    '<!-- tools/generate.mjs generates this section. -->',
    '',
    'The table lists the reasons in responses, logs and libraries. A number in',
    "parentheses replaces the code's HTTP status. An error without a specific reason repeats its code.",
    'The ingest of samples [changes the code](ingest-api.md#errors-of-samples) of some reasons.',
    '',
    '| Code | HTTP | Reasons |',
    '|---|---|---|',
    ...rows,
    '',
  ].join('\n');
}
