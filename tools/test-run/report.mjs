// Reads the JSON report of a Vitest run.
import { existsSync, readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';

const EXCERPT_LINES = 12;
const EXCERPT_COLUMNS = 300;

/**
 * Returns `{ passed, skipped, failures, durations }`. A missing report is a failure. Tests that only
 * `npm run test:full` runs are not counted.
 */
export function readReport(file) {
  if (!existsSync(file)) return { failures: [`Vitest did not write ${file}`] };
  const { testResults, numPassedTests } = JSON.parse(readFileSync(file, 'utf8'));
  const failures = testResults.flatMap(listFailures);
  const errors = file.replace(/\.json$/, '.errors.txt');
  if (existsSync(errors))
    failures.push(`${file}: outside of tests\n${excerpt(readFileSync(errors, 'utf8'))}`);
  const skipped = testResults
    .flatMap(({ assertionResults }) => assertionResults)
    .filter(({ status }) => status === 'skipped' || status === 'todo')
    .filter(({ tags }) => process.env.FULL_TESTS === 'true' || !tags.includes('full'));
  const durations = testResults.map(({ name, startTime, endTime }) => ({
    path: relative('.', name),
    seconds: (endTime - startTime) / 1_000,
  }));
  return { passed: numPassedTests, skipped: skipped.length, failures, durations };
}

function listFailures({ name, status, message, assertionResults }) {
  const path = relative('.', name);
  const failures = assertionResults
    .filter((test) => test.status === 'failed')
    .map(({ fullName, failureMessages }) => `${path}: ${fullName}\n${excerpt(failureMessages.join('\n'))}`);
  if (status === 'failed' && failures.length === 0) failures.push(`${path}: ${message}`);
  const open = assertionResults.filter((test) => test.status === 'pending');
  if (open.length > 0) failures.push(`${path}: ${open.length} did not finish, first "${open[0].fullName}"`);
  return failures;
}

/** Returns the first lines of a failure, indented. The report has the full text. */
function excerpt(message) {
  const lines = stripVTControlCharacters(message).split('\n').slice(0, EXCERPT_LINES);
  return lines.map((line) => `    ${line.slice(0, EXCERPT_COLUMNS)}`).join('\n');
}
