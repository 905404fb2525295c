/** Runs join.sh with small scripts in place of the Node programs. */
import { execFileSync, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { machine, tmpdir, type } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, expect, test } from 'vitest';

const TOOLS = ['chmod', 'curl', 'dirname', 'head', 'mktemp', 'rm', 'sha256sum', 'uname'];
const PLATFORM = `${type()}-${machine()}`;
const WORKING = '#!/bin/sh\necho "the server\'s Node ran with $3 $4"\n';
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ringwatch join script-'));
  for (const name of ['bin', 'tmp']) mkdirSync(join(folder, name));
  for (const tool of TOOLS) {
    const path = execFileSync('sh', ['-c', `command -v ${tool}`], { encoding: 'utf8' });
    symlinkSync(path.trim(), join(folder, 'bin', tool));
  }
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Installs a `node` that evaluates the version check as that version would. */
function installNode(version: string): void {
  const pretend = `Object.defineProperty(process.versions, 'node', { value: '${version}' });`;
  const script = `#!/bin/sh
    case $1 in
      -e) exec '${process.execPath}' -e "${pretend} $2" ;;
      --version) echo v${version} ;;
      *) echo "the machine's Node ran" ;;
    esac`;
  writeFileSync(join(folder, 'bin', 'node'), script, { mode: 0o755 });
}

function run(served: string, offer = `${PLATFORM}:${hash('sha256', served)}`): string {
  const file = join(folder, 'api/v1/join/node');
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, served);
  const env = { PATH: join(folder, 'bin'), TMPDIR: join(folder, 'tmp'), RINGWATCH_JOIN_RUNTIME: offer };
  const args = [join(import.meta.dirname, 'join.sh'), pathToFileURL(folder).href, '--host-id', 'a b'];
  const { stdout, stderr, status } = spawnSync('/bin/sh', args, { env, encoding: 'utf8' });
  return `${stdout}${stderr}exit ${status}`;
}

test.each(['26.0.0', '100.0.0'])("a machine's Node %s is used", (version) => {
  installNode(version);
  expect(run(WORKING)).toBe("the machine's Node ran\nexit 0");
});

test.each(['8.17.0', '20.19.0', '25.9.0'])("the server's Node replaces Node %s", (version) => {
  installNode(version);
  const output = run(WORKING);
  expect(output).toContain(`has Node.js v${version}, which is too old`);
  expect(output).toContain("the server's Node ran with --host-id a b\nexit 0");
});

const GLIBC = '#!/bin/sh\necho "$0: version \'GLIBC_2.28\' not found (required by $0)" >&2\nexit 1\n';
/** Fails as glibc's loader does. */
const needing = (library: string): string =>
  `#!/bin/sh\necho "$0: error while loading shared libraries: ${library}: ` +
  'cannot open shared object file: No such file or directory" >&2\nexit 127\n';
const INSTALL = `install Node.js 26 or later for ${PLATFORM}, and run the command again\nexit 69`;

test.each([
  ['another architecture', WORKING, `Linux-s390:${'0'.repeat(64)}`, `is for Linux-s390; ${INSTALL}`],
  ['another dynamic loader', '#!/lib/absent-loader.so\n', undefined, `another C library); ${INSTALL}`],
  ['a newer C library', GLIBC, undefined, "does not run here (version 'GLIBC_2.28' not found"],
  ['no libatomic', needing('libatomic.so.1'), undefined, 'install the package libatomic1 (libatomic on'],
  ['no libstdc++', needing('libstdc++.so.6'), undefined, 'install the package libstdc++6 (libstdc++ on'],
  ['no libgcc', needing('libgcc_s.so.1'), undefined, 'install the package libgcc-s1 (libgcc on'],
  ["a library of the server's distribution", needing('libnode.so.147'), undefined, `directory); ${INSTALL}`],
  ['no offer', WORKING, '', `the server offers none; ${INSTALL}`],
  [
    'another checksum',
    WORKING,
    `${PLATFORM}:${'0'.repeat(64)}`,
    'get a new command from the server\nexit 65',
  ],
])('a runtime with %s is refused with the remedy, and deleted', (_name, served, offer, message) => {
  const output = run(served, offer);
  expect(output).toContain('cannot join: this machine has no Node.js, and ');
  expect(output).toContain(message);
  expect(output).not.toContain('Node ran');
  expect(readdirSync(join(folder, 'tmp'))).toEqual([]);
});
