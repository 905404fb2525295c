// @ts-check
// Builds the container image of one app, and tags it with the workspace's version and with `latest`.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';

const USAGE = `usage: node tools/build-image.mjs APP [--engine=NAME] [--registry=PREFIX] [ENGINE_FLAG ...]

  --engine    docker or buildah; default: docker if it is on PATH
  --registry  prefix of the image's name, such as registry.example.com/monitoring`;
/** buildah caches layers only with `--layers`, and its default format has no HEALTHCHECK. */
const ENGINE_FLAGS = new Map([
  ['docker', []],
  ['buildah', ['--layers', '--format=docker']],
]);
const OWN_FLAG = /^--(engine|registry)=/;
const EXIT_USAGE = 64;
const EXIT_UNAVAILABLE = 69;

const root = dirname(import.meta.dirname);
const [app = '', ...flags] = process.argv.slice(2);

/** @type {(name: string) => string | undefined} */
function readFlag(name) {
  return flags.findLast((flag) => flag.startsWith(`--${name}=`))?.replace(OWN_FLAG, '');
}

/** @type {(program: string) => boolean} */
function isOnPath(program) {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  return folders.some((folder) => existsSync(join(folder, program)));
}

/** @type {(reason: string, exitCode: number) => never} */
function fail(reason, exitCode) {
  console.error(`cannot build the image of "${app}": ${reason}`);
  process.exit(exitCode);
}

if (process.argv.includes('--help') || process.argv.includes('-h')) {
  console.log(USAGE);
  process.exit(0);
}
const dockerfile = `docker/${app}.Dockerfile`;
if (!existsSync(join(root, dockerfile))) fail(`${dockerfile} does not exist\n${USAGE}`, EXIT_USAGE);
const bareFlag = flags.find((flag) => OWN_FLAG.test(`${flag}=`) && !OWN_FLAG.test(flag));
if (bareFlag !== undefined) fail(`${bareFlag} has no value; write ${bareFlag}=VALUE`, EXIT_USAGE);
const engine = readFlag('engine') ?? (isOnPath('docker') ? 'docker' : 'buildah');
const engineFlags = ENGINE_FLAGS.get(engine);
if (engineFlags === undefined) fail(`unknown engine "${engine}"; use docker or buildah`, EXIT_USAGE);
if (!isOnPath(engine)) fail(`${engine} is not on PATH; install Docker or buildah`, EXIT_UNAVAILABLE);

const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const registry = readFlag('registry');
const name = registry === undefined ? `ringwatch-${app}` : `${registry}/ringwatch-${app}`;
const tags = [`--tag=${name}:${version}`, `--tag=${name}:latest`];
const otherFlags = flags.filter((flag) => !OWN_FLAG.test(flag));
const args = ['build', ...engineFlags, `--file=${dockerfile}`, ...tags, ...otherFlags, '.'];
const { status } = spawnSync(engine, args, { cwd: root, stdio: 'inherit' });
process.exit(status ?? 1);
