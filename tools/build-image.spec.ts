/** The engines are scripts that print their arguments. `nx run e2e:images` builds with the real buildah. */
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const manifest = readFileSync(join(import.meta.dirname, '../package.json'), 'utf8');
const { version } = JSON.parse(manifest) as { version: string };

/** Runs the tool with only `engines` on PATH. */
function build(engines: readonly string[], args: readonly string[], exitCode = 0): SpawnSyncReturns<string> {
  const PATH = mkdtempSync(join(tmpdir(), 'ringwatch-engines-'));
  for (const engine of engines)
    writeFileSync(join(PATH, engine), `#!/bin/sh\necho ${engine} "$@"\nexit ${exitCode}\n`, { mode: 0o755 });
  const tool = join(import.meta.dirname, 'build-image.mjs');
  return spawnSync(process.execPath, [tool, ...args], { env: { PATH }, encoding: 'utf8' });
}

test('Docker is the default, and an image gets the version and latest as tags', () => {
  expect(build(['docker', 'buildah'], ['agent']).stdout).toBe(
    'docker build --file=docker/agent.Dockerfile ' +
      `--tag=ringwatch-agent:${version} --tag=ringwatch-agent:latest .\n`,
  );
});

test('without Docker, buildah builds with its layer cache and keeps the health check', () => {
  expect(build(['buildah'], ['agent']).stdout).toMatch(/^buildah build --layers --format=docker /);
});

test('flags select the engine and the registry, and other flags go to the engine', () => {
  const flags = ['--engine=buildah', '--registry=registry.example.com/a', '--pull=never'];
  const { stdout } = build(['docker', 'buildah'], ['broker', ...flags]);
  expect(stdout).toMatch(/^buildah /);
  expect(stdout).toContain(' --tag=registry.example.com/a/ringwatch-broker:latest --pull=never .');
});

test("a failed build has the engine's exit code", () => {
  expect(build(['docker'], ['agent'], 3).status).toBe(3);
});

test.each([
  [['cli'], 'docker/cli.Dockerfile does not exist'],
  [['agent', '--engine=other'], 'unknown engine "other"'],
  [['agent', '--engine', 'buildah'], 'write --engine=VALUE'],
  [['agent', '--engine=buildah'], 'buildah is not on PATH'],
])('%j is refused', (args, reason) => {
  const { status, stderr } = build(['docker'], args);
  expect(stderr).toContain(reason);
  expect(status).not.toBe(0);
});
