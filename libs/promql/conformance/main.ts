/** `nx run promql:conformance`: runs every script in PROMQL_CONFORMANCE_DIR, and fails if a case fails. */
import { runScript, type Outcome } from './run-script.ts';
import { scriptFiles } from './script-files.ts';

const files = scriptFiles();
if (files.length === 0) {
  console.error('no .test file found: set PROMQL_CONFORMANCE_DIR to a folder with the scripts of promqltest');
  process.exit(1);
}
const all: Outcome[] = [];
for (const { name, text } of files) {
  const outcomes = await runScript(text).catch((error: unknown): Outcome[] => [
    { line: 0, query: '', status: 'failed', detail: String(error) },
  ]);
  for (const { line, query, status, detail } of outcomes)
    if (status === 'failed') console.log(`FAILED ${name}:${line} ${query}\n  ${detail.slice(0, 600)}`);
  console.log(`${name.padEnd(32)} ${summaryOf(outcomes).replaceAll(',', ';')}`);
  all.push(...outcomes);
}
const skipped = all.filter(({ status }) => status === 'skipped');
for (const feature of new Set(skipped.map(({ detail }) => detail)))
  console.log(`skipped for ${feature}: ${skipped.filter(({ detail }) => detail === feature).length}`);
console.log(summaryOf(all));
process.exitCode = all.some(({ status }) => status === 'failed') ? 1 : 0;

function summaryOf(outcomes: readonly Outcome[]): string {
  const count = (wanted: string): string =>
    `${outcomes.filter(({ status }) => status === wanted).length} ${wanted}`;
  return ['passed', 'failed', 'skipped'].map(count).join(', ');
}
