/**
 * `nx run raft:conformance` runs the scenarios in `RAFT_CONFORMANCE_DIR`. With `--self-test`, one expected
 * byte of every file is changed first, and every file must fail. Exits with 1 on a failure, and with 2 if the
 * variable is unset.
 */
import { env, exit, stderr, stdout } from 'node:process';
import { runScenario, scenarioFiles, mutatedFile } from './conformance.ts';

const folder = env['RAFT_CONFORMANCE_DIR'];
if (folder === undefined || folder === '') {
  stderr.write(
    'RAFT_CONFORMANCE_DIR is not set: point it to a folder with interaction/, quorum/ and confchange/\n',
  );
  exit(2);
}
const selfTest = process.argv.includes('--self-test');
const files = scenarioFiles(folder);
const results = files.map((file) => runScenario(selfTest ? mutatedFile(file) : file));
const good = results.filter(({ failure }) => (failure !== undefined) === selfTest);
for (const { name, failure } of results) {
  if (selfTest && failure === undefined) stdout.write(`${name}: passed although a byte was changed\n`);
  if (!selfTest && failure !== undefined) stdout.write(`${name}: ${failure}\n\n`);
}
const passed = results.reduce((sum, result) => sum + result.passed, 0);
const total = results.reduce((sum, result) => sum + result.total, 0);
stdout.write(`files ${good.length}/${results.length}, directives ${passed}/${total}\n`);
stdout.write(`${good.length} passed, ${results.length - good.length} failed\n`);
exit(good.length === results.length ? 0 : 1);
