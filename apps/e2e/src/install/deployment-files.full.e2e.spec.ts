/**
 * Starts every process with the arguments and variables of each deployment file. Each process gets a loopback
 * address and a folder of its own; only addresses and paths are replaced.
 */
// @module-tag redis
// @module-tag consul
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { startConsul, startRedis } from '../../../../tools/services/index.mjs';
import { appMain, ROOT } from '../system.ts';
import {
  composeContainers,
  kubernetesPods,
  NODE_NAME,
  unitCommand,
  type Container,
  type Pod,
  type Variables,
} from './deployment-files.ts';

const run = promisify(execFile);
const WAIT = { timeout: 90_000, interval: 250 };
const TEST_MS = 300_000;

let folder: string;
let network: string;
let PATH: string;
let log: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ringwatch-deployment-'));
  network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}.`;
  log = '';
  mkdirSync(join(folder, 'bin'));
  for (const [name, app] of [
    ['ringwatch', 'cli'],
    ['ringwatch-agent', 'agent'],
  ] as const)
    writeFileSync(join(folder, 'bin', name), `#!/bin/sh\nexec node "${appMain(app)}" "$@"\n`, {
      mode: 0o755,
    });
  PATH = `${join(folder, 'bin')}:${dirname(process.execPath)}:/usr/bin:/bin`;
});

/** Starts a process, which must exit with 0 when it is stopped at the end of the test. */
function start([program = '', ...args]: readonly string[], env: Variables, cwd: string): void {
  const child: ChildProcess = spawn(program, args, { cwd, env: { ...env, PATH } });
  for (const stream of [child.stdout, child.stderr])
    stream?.on('data', (chunk: Buffer) => (log += chunk.toString()));
  const closed = once(child, 'close');
  onTestFinished(async () => {
    child.kill('SIGTERM');
    const [code] = (await closed) as unknown[];
    if (code !== 0) throw new Error(`${program} ${args.join(' ')} exited with ${String(code)}\n${log}`);
  }, TEST_MS);
}

/** Starts a container's process. @returns a function that runs one of the image's scripts beside it. */
function startContainer(
  { name, app, command, env }: Container,
  address: string,
  localise: (text: string) => string,
): (script: readonly string[]) => Promise<unknown> {
  const replace = (text: string): string =>
    localise(text.replace(/^(0\.0\.0\.0|127\.0\.0\.1)$/, address))
      .replace(/^\/(etc|var\/lib)\/ringwatch/, (path) => join(folder, name, path))
      .replace(/^\/host$/, '/');
  const isName = (variable: string): boolean => ['POD_NAME', 'RINGWATCH_BACKENDS'].includes(variable);
  const local = Object.fromEntries(Object.entries(env).map(([k, v]) => [k, isName(k) ? v : replace(v)]));
  start(command.map(replace), local, dirname(appMain(app)));
  return ([program = '', ...args]) =>
    run(program, args, { cwd: join(ROOT, 'docker'), env: { ...local, PATH } });
}

async function get(url: string, ...flags: string[]): Promise<string> {
  return (await run('curl', ['-sS', '--noproxy', '*', '--fail-with-body', ...flags, url])).stdout;
}

/** Repeats `attempt` until it succeeds. A failure includes the output of all processes. */
async function eventually(attempt: () => Promise<unknown>): Promise<void> {
  await vi.waitFor(attempt, WAIT).catch((cause: unknown) => {
    throw new Error(`${String(cause)}\n${log}`, { cause });
  });
}

async function expectOnline(gateway: string, hostId: string, ...flags: string[]): Promise<void> {
  await eventually(async () =>
    expect(JSON.parse(await get(`${gateway}/api/v1/hosts/${hostId}`, ...flags))).toMatchObject({
      status: 'online',
    }),
  );
  expect(log).not.toMatch(/RINGWATCH_\w+/); // The warning about an unknown variable.
}

test(
  'the Compose services form a cluster of three brokers, pass their health checks and store reports',
  async ({ skip }) => {
    const [redis, consul] = await Promise.all([startRedis(), startConsul()]);
    onTestFinished(async () => {
      for (const server of [redis, consul]) if (server.reason === undefined) await server.stop();
    });
    if (redis.reason !== undefined) return skip(redis.reason);
    if (consul.reason !== undefined) return skip(consul.reason);
    const containers = composeContainers();
    const addressOf = (name: string): string =>
      network + (containers.findIndex((one) => one.name === name) + 1);
    const localise = (text: string): string =>
      text
        .replace('redis://redis:6379', redis.url)
        .replace('http://consul:8500', consul.url)
        .replaceAll(/\bbroker(-\d)?\b/g, addressOf);
    const checks = containers.map((container) => {
      const exec = startContainer(container, addressOf(container.name), localise);
      return () => exec(container.healthCheck);
    });
    await expectOnline(`http://${addressOf('visualization-gateway')}:7301`, 'compose');
    for (const check of checks) await eventually(check);
    const members = await run('ringwatch', ['members', '--broker', `http://${addressOf('broker')}:7101`], {
      env: { PATH },
    });
    expect(members.stdout.match(/\bactive\b/g)).toHaveLength(3);
  },
  TEST_MS,
);

/**
 * Runs the manual's commands that create the Secrets, with a `kubectl` that copies their files to `secrets/`.
 */
async function createSecrets(localise: (text: string) => string): Promise<void> {
  const page = readFileSync(join(ROOT, 'docs/operations/containers.md'), 'utf8');
  const script = `set -eu
    npx() { "$@"; }
    kubectl() {
      [ "\${4-}" = secret ] || return 0
      mkdir -p "secrets/$6"
      for flag in "\${@:7}"; do find "\${flag#--from-file=}" -type f -exec cp {} "secrets/$6" ';'; done
    }
    ${/^```sh\n([^]*?)^```/m.exec(page)?.[1] ?? 'false'}`;
  const local = script
    .replace('b$n --address', (flag) => `${flag} ${network}1$n`)
    .replaceAll(/--address.* \$\(names (\S+)\)/g, (flag, name: string) => `${flag} ${localise(name)}`);
  await run('bash', ['-c', local], { cwd: folder, env: { PATH } });
}

function mountSecrets({ name, spec }: Pod): void {
  for (const mount of spec.containers[0].volumeMounts) {
    const { secret, projected } = spec.volumes.find((volume) => volume.name === mount.name) ?? {};
    const target = join(folder, name, mount.mountPath);
    if (secret !== undefined) cpSync(join(folder, 'secrets', secret.secretName), target, { recursive: true });
    for (const { secret: source } of projected?.sources ?? [])
      for (const { key, path } of source.items)
        cpSync(join(folder, 'secrets', source.name, key), join(target, path));
  }
}

test(
  'the Kubernetes pods form a cluster with TLS and tokens, and pass their probes over HTTPS',
  async () => {
    const localise = (text: string): string =>
      text
        .replaceAll(/ringwatch-broker-(\d)\.ringwatch-broker/g, `${network}1$1`)
        .replaceAll(/ringwatch-config-sync(-0)?/g, `${network}2`)
        .replaceAll('ringwatch-gateway', `${network}3`)
        .replaceAll('ringwatch-agent', `${network}4`);
    await createSecrets(localise);
    const checks = kubernetesPods().flatMap((pod) => {
      mountSecrets(pod);
      const address = localise(pod.app === 'broker' ? `${pod.name}.ringwatch-broker` : pod.name);
      const exec = startContainer(pod, address, localise);
      const [{ startupProbe, livenessProbe, readinessProbe, ports = [] }] = pod.spec.containers;
      const probes = [startupProbe, livenessProbe, readinessProbe].filter((probe) => probe !== undefined);
      return [...probes, { exec: { command: pod.healthCheck }, httpGet: undefined }].map((probe) => () => {
        if (probe.httpGet === undefined) return exec(probe.exec?.command ?? []);
        const { scheme, port, path } = probe.httpGet;
        const number = ports.find(({ name }) => name === port)?.containerPort;
        // The kubelet presents no token and does not verify the certificate.
        return get(`${scheme}://${address}:${number}${path}`, '--insecure');
      });
    });
    const token = readFileSync(join(folder, 'operator.token'), 'utf8').trim();
    const flags = ['--cacert', join(folder, 'authority/ca.pem'), '-H', `authorization: Bearer ${token}`];
    await expectOnline(`https://${network}3:7301`, NODE_NAME, ...flags);
    expect(checks).toHaveLength(22);
    for (const check of checks) await eventually(check);
    for (const [service, host, port] of [
      ['ringwatch-ingest', 10, 7101],
      ['ringwatch-broker', 11, 7101],
      ['ringwatch-broker-2.ringwatch-broker', 12, 7101],
      ['ringwatch-config-sync', 2, 7201],
      ['ringwatch-gateway', 3, 7301],
    ] as const) {
      for (const suffix of ['', '.ringwatch', '.ringwatch.svc', '.ringwatch.svc.cluster.local']) {
        const name = `${service}${suffix}:${port}`;
        // A loopback listener accepts only a loopback name in the Host header.
        const route = ['--resolve', `${name}:${network}${host}`, '-H', 'host: localhost'];
        await get(`https://${name}/livez`, ...route, ...flags);
      }
    }
    // The health check also passes when a flag or a file, which it cannot see, has turned HTTPS on.
    const env = { RINGWATCH_LISTEN: `${network}3`, RINGWATCH_HTTP_PORT: '7301' };
    await eventually(() => run(process.execPath, [join(ROOT, 'docker/healthcheck.mjs')], { env }));
  },
  TEST_MS,
);

test(
  "the commands of the systemd units, and of the unit in the agent's package, read their configuration files",
  async () => {
    const brokers = `brokers: [${network}1:7102]`;
    const inPackage = (name: string): string => join(ROOT, 'docker/systemd', `ringwatch-${name}.service`);
    const units = [
      [inPackage('broker'), 'broker', ''],
      [inPackage('config-sync'), 'config-sync', brokers],
      [inPackage('gateway'), 'gateway', brokers],
      [inPackage('agent'), 'agent', `${brokers}\nhost-id: full-package`],
      [
        join(ROOT, 'apps/agent/bundle/systemd/ringwatch-agent.service'),
        'agent',
        `${brokers}\nhost-id: own-package`,
      ],
    ] as const;
    for (const [i, [unit, name, settings]] of units.entries()) {
      const own = join(folder, String(i));
      mkdirSync(own);
      writeFileSync(join(own, `${name}.yaml`), `listen: ${network}${i + 1}\n${settings}\n`);
      const { command, env } = unitCommand(unit);
      start(
        command.map((word) => word.replace('/etc/ringwatch', own)),
        env,
        own,
      );
    }
    expect(unitCommand(units[4][0]).command).toContain('ringwatch-agent');
    for (const hostId of ['full-package', 'own-package'])
      await expectOnline(`http://${network}3:7301`, hostId);
    await eventually(() => get(`http://${network}2:7201/readyz`));
  },
  TEST_MS,
);
