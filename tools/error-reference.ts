/** Generates docs/reference/error-reasons.md. */
import { globSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { findReasons } from './fault-reasons.ts';
import { importSources } from './import-sources.ts';
import { listLibraries } from './services/projects.mjs';

const root = dirname(import.meta.dirname);
const LIBRARIES = listLibraries(root).filter((folder) => basename(folder) !== 'testing');
const SERVERS = 'apps/{agent,broker,config-sync,visualization-gateway}';
const SOURCES = [...LIBRARIES, SERVERS].map((folder) => `${folder}/src/**/*.ts`);
const NOT_PRODUCT = /\.(spec|suite|bench)\.ts$|\/fake[^/]*$|\/gen\//;

interface StatusMapping {
  readonly FAULT_CODES: readonly string[];
  readonly httpStatusOf: (fault: { code: string; reason: string }) => number;
}

export async function errorReasonsPage(): Promise<string> {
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
  return [
    '# Error codes and reasons',
    '',
    '`node tools/generate.mjs` generates this page from the source. Do not edit it.',
    '',
    'The table lists the reasons of [errors](errors.md) in responses, logs and libraries. A number in',
    "parentheses replaces the code's HTTP status. An error without a specific reason repeats its code.",
    'The ingest of samples [changes the code](ingest-api.md#errors-of-samples) of some reasons.',
    '',
    '| Code | HTTP | Reasons |',
    '|---|---|---|',
    ...rows,
    '',
  ].join('\n');
}
