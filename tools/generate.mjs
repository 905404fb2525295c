// Generates the protocol's code, the references of flags, commands, errors and built-in rules, the
// lists of known variables and flags, the HTTP response types, and the rules and dashboard in monitoring/.
// `--check` writes nothing and fails when a file differs.
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cliPage } from './cli-reference.ts';
import { configurationPage, flagsModule, readConfiguration, variablesModule } from './configuration.ts';
import { errorsPage } from './error-reference.ts';
import { grafanaDashboard } from './monitoring-dashboard.ts';
import { readRuleGroups, ruleFile, rulesPage } from './monitoring-rules.ts';
import { responseTypesModule } from './response-types.ts';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const check = process.argv.includes('--check');
const responseTypesPath = join(root, 'libs/contracts/src/gen/http-responses.ts');

/** Lists the files under `folder` as sorted relative paths. */
function filesBelow(folder) {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .sort();
}

/**
 * Makes decoded blocks share their message's memory. A block is most of its message, and consumers copy it if
 * needed.
 */
function shareBlocks(folder) {
  for (const name of ['ingest', 'monitor']) {
    const path = join(folder, `src/gen/ringwatch/v1/${name}.ts`);
    const code = readFileSync(path, 'utf8');
    const shared = code.replaceAll(
      'message.block = Buffer.from(reader.bytes());',
      `const { buffer, byteOffset, length } = reader.bytes();
            message.block = Buffer.from(buffer, byteOffset, length);`,
    );
    if (shared === code) throw new Error(`generate: ${path} reads no block`);
    writeFileSync(path, shared);
  }
}

/** Generates the protocol's code, into the tree or into a scratch copy that is then compared with it. */
function protocol() {
  const contracts = join(root, 'libs/contracts');
  if (!check) {
    // buf empties its folder, and a later step may fail before it writes this file again.
    const responseTypes = existsSync(responseTypesPath) ? readFileSync(responseTypesPath) : '';
    execFileSync('buf', ['generate'], { cwd: contracts, stdio: 'inherit' });
    shareBlocks(contracts);
    writeFileSync(responseTypesPath, responseTypes);
    return [];
  }
  const scratch = mkdtempSync(join(tmpdir(), 'ringwatch-generate-'));
  try {
    for (const name of ['proto', 'buf.yaml', 'buf.gen.yaml'])
      cpSync(join(contracts, name), join(scratch, name), { recursive: true });
    execFileSync('buf', ['generate'], { cwd: scratch, stdio: 'inherit' });
    shareBlocks(scratch);
    const differing = differences(join(scratch, 'src/gen'), join(contracts, 'src/gen'));
    // derivedFiles() checks the response types.
    return differing.filter((path) => path !== responseTypesPath);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Returns the files that differ or exist in only one of the directories. */
function differences(generated, committed) {
  const names = new Set([...filesBelow(generated), ...filesBelow(committed)]);
  const text = (folder, name) =>
    existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8') : undefined;
  return [...names]
    .filter((name) => text(generated, name) !== text(committed, name))
    .map((name) => join(committed, name));
}

/** Writes the files that are derived from the sources, or compares them. */
async function derivedFiles() {
  const [read, rules] = [await readConfiguration(), await readRuleGroups()];
  const files = [
    [join(root, 'docs/reference/flags.md'), configurationPage(read)],
    [join(root, 'docs/reference/cli.md'), await cliPage()],
    [join(root, 'docs/reference/errors.md'), await errorsPage()],
    [join(root, 'libs/internal/runtime/service/src/config/app-variables.ts'), variablesModule(read)],
    [join(root, 'libs/internal/operations/deployment/src/gen/app-flags.ts'), flagsModule(read)],
    [responseTypesPath, await responseTypesModule()],
    [join(root, 'docs/reference/built-in-rules.md'), await rulesPage(rules)],
    [join(root, 'monitoring/ringwatch-rules.yaml'), ruleFile(rules)],
    [join(root, 'monitoring/grafana-dashboard.json'), grafanaDashboard()],
  ];
  if (!check) for (const [path, text] of files) writeFileSync(path, text);
  return files
    .filter(([path, text]) => !existsSync(path) || readFileSync(path, 'utf8') !== text)
    .map(([path]) => path);
}

const stale = [...protocol(), ...(await derivedFiles())];
for (const path of stale)
  console.error(`generate: ${relative(root, path)} differs from its source (run node tools/generate.mjs)`);
process.exit(stale.length === 0 ? 0 : 1);
