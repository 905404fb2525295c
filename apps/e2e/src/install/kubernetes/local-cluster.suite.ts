/** A real API server, and a stand-in for a kubelet that runs the server's workloads as local processes. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { ROOT } from '../../system.ts';
import type { Variables } from '../deployment-files.ts';
import { get, LocalMachine } from '../local-machine.suite.ts';
import type { ApiServer } from './api-server.suite.ts';
import { generateKey } from './csi-driver.ts';
import type { Probe } from './objects.ts';
import { listPods, NODE_NAME, type Pod } from './pods.ts';
import { mountVolumes } from './volumes.ts';

/** The last byte of the address of each pod and of each Service that pods connect to. */
const HOSTS: Readonly<Record<string, number>> = {
  'ringwatch-broker-0': 10,
  'ringwatch-broker-1': 11,
  'ringwatch-broker-2': 12,
  'ringwatch-ingest': 10,
  'ringwatch-config-sync': 2,
  'ringwatch-config-sync-0': 2,
  'ringwatch-gateway': 3,
  'ringwatch-gateway-2': 4,
  'ringwatch-agent': 5,
  'ringwatch-scraper': 6,
};
const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
/** The service account's path is fixed, so the process gets its own /var/run, in a mount namespace. */
const MOUNT_ACCOUNT = `mount -t tmpfs tmpfs /var/run && mkdir -p ${SERVICE_ACCOUNT} &&
  cp "$0"/* ${SERVICE_ACCOUNT} && exec "$@"`;

export class LocalCluster {
  readonly machine = new LocalMachine();
  /** Further CAs in the service account's `ca.crt`, which signs the kubelets' certificates too. */
  kubeletCa = '';
  #pods: Pod[] = [];

  constructor(readonly api: ApiServer) {}

  addressOf(name: string): string {
    return this.machine.network + (HOSTS[name] ?? 1);
  }

  /** Runs commands of the manual. A certificate with addresses also gets the local ones. */
  async runSteps(blocks: readonly string[], variables: Variables = {}): Promise<void> {
    const addresses = this.#listAddresses().join(' ');
    const npx = `npx() { case "$*" in *--address*) "$@" ${addresses};; *) "$@";; esac; }`;
    const PATH = `${join(this.machine.folder, 'bin')}:${this.api.env['PATH']}`;
    const env = { ...this.api.env, PATH, CLONE: ROOT, ...variables };
    await this.machine.run(['bash', '-euo', 'pipefail', '-c', [npx, ...blocks].join('\n')], env);
  }

  /** Starts all pods but those of jobs, and waits until the node is online. Volumes keep their data. */
  async startPods(): Promise<void> {
    const pods = listPods(await this.api.listObjects());
    this.#pods = pods.map((pod) =>
      this.machine.localise(pod, this.addressOf(pod.name), (text) => this.#replaceNames(text)),
    );
    await this.refreshVolumes();
    for (const pod of this.#listServers()) this.machine.startContainer(await this.#addServiceAccount(pod));
    await this.machine.expectOnline(this.gatewayUrl(), NODE_NAME, ...this.curlFlags());
  }

  /** Updates the files of Secrets, and renews the certificates of cert-manager. */
  async refreshVolumes(): Promise<void> {
    const objects = await this.api.listObjects();
    const issuing = { key: generateKey(), addresses: this.#listAddresses() };
    for (const pod of this.#pods)
      await mountVolumes(join(this.machine.folder, pod.name), pod, objects, issuing);
  }

  /** Runs the job whose name starts with `prefix` until it succeeds, and returns its output. */
  runJob(prefix: string): Promise<string> {
    const job = this.#pods.find(({ name, isJob }) => isJob && name.startsWith(prefix));
    if (job === undefined) throw new Error(`no job is named ${prefix}`);
    return this.machine.eventually(() => this.machine.exec(job, job.command));
  }

  /** Waits until every probe and every image's health check passes, and returns their number. */
  async passProbes(): Promise<number> {
    const checks = this.#listServers().flatMap((pod) => {
      const [{ startupProbe, livenessProbe, readinessProbe }] = pod.spec.containers;
      const probes = [startupProbe, livenessProbe, readinessProbe, { exec: { command: pod.healthCheck } }];
      return probes.filter((probe) => probe !== undefined).map((probe) => () => this.#probe(pod, probe));
    });
    for (const check of checks) await this.machine.eventually(check);
    return checks.length;
  }

  /** Checks that each server's certificate has all forms of its Services' names. */
  async expectServiceNames(): Promise<void> {
    for (const [service, pod, port] of [
      ['ringwatch-ingest', 'ringwatch-broker-0', 7101],
      ['ringwatch-broker', 'ringwatch-broker-1', 7101],
      ['ringwatch-broker-2.ringwatch-broker', 'ringwatch-broker-2', 7101],
      ['ringwatch-config-sync', 'ringwatch-config-sync-0', 7201],
      ['ringwatch-gateway', 'ringwatch-gateway', 7301],
      ['ringwatch-gateway', 'ringwatch-gateway-2', 7301],
    ] as const) {
      for (const suffix of ['', '.ringwatch', '.ringwatch.svc', '.ringwatch.svc.cluster.local']) {
        const name = `${service}${suffix}:${port}`;
        // A loopback listener accepts only a loopback name in the Host header.
        const route = ['--resolve', `${name}:${this.addressOf(pod)}`, '-H', 'host: localhost'];
        await get(`https://${name}/livez`, ...route, ...this.curlFlags());
      }
    }
  }

  gatewayUrl(pod = 'ringwatch-gateway'): string {
    return `https://${this.addressOf(pod)}:7301`;
  }

  /** Returns a file that the manual's commands have created. */
  readFile(name: string): string {
    return readFileSync(join(this.machine.folder, name), 'utf8');
  }

  curlFlags(): string[] {
    const authorization = `authorization: Bearer ${this.readFile('operator.token').trim()}`;
    return ['--cacert', join(this.machine.folder, 'authority/ca.pem'), '-H', authorization];
  }

  /** Runs the CLI as the manual's operator. */
  ringwatch(...args: string[]): Promise<string> {
    return this.machine.run(['ringwatch', ...args], {
      RINGWATCH_BROKER: `https://${this.addressOf('ringwatch-ingest')}:7101`,
      RINGWATCH_GATEWAY: this.gatewayUrl(),
      RINGWATCH_CERTIFICATES: 'certificates/operator-me',
      RINGWATCH_TOKEN_FILE: 'operator.token',
    });
  }

  /** Waits until a PromQL query returns `count` series, and returns their labels. */
  awaitSeries(query: string, count: number): Promise<Variables[]> {
    const url = `${this.gatewayUrl()}/prometheus/api/v1/query`;
    return this.machine.eventually(async () => {
      const body = await get(url, '--data-urlencode', `query=${query}`, ...this.curlFlags());
      const { data } = JSON.parse(body) as { data: { result: { metric: Variables }[] } };
      expect(data.result).toHaveLength(count);
      return data.result.map(({ metric }) => metric);
    });
  }

  #listServers(): Pod[] {
    return this.#pods.filter(({ isJob }) => !isJob);
  }

  #listAddresses(): string[] {
    return [...new Set(Object.keys(HOSTS).map((name) => this.addressOf(name)))];
  }

  #replaceNames(text: string): string {
    return text
      .replaceAll(/(ringwatch-broker-\d)\.ringwatch-broker/g, (_, pod: string) => this.addressOf(pod))
      .replaceAll(/ringwatch-(config-sync|ingest)(?=:)/g, (service) => this.addressOf(service));
  }

  /** Gives the pod a token that the API server has issued for its service account. */
  async #addServiceAccount(pod: Pod): Promise<Pod> {
    const { serviceAccountName } = pod.spec;
    if (serviceAccountName === undefined) return pod;
    const folder = join(this.machine.folder, pod.name, SERVICE_ACCOUNT);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'token'), await this.api.kubectl('create', 'token', serviceAccountName));
    writeFileSync(join(folder, 'ca.crt'), readFileSync(this.api.server.caFile, 'utf8') + this.kubeletCa);
    const { hostname, port } = new URL(this.api.server.url);
    const env = { ...pod.env, KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port };
    const unshare = ['unshare', '--map-root-user', '--mount', 'sh', '-c', MOUNT_ACCOUNT, folder];
    return { ...pod, env, command: [...unshare, ...pod.command] };
  }

  #probe(pod: Pod, { httpGet, exec }: Probe): Promise<string> {
    if (httpGet === undefined) return this.machine.exec(pod, exec?.command ?? []);
    const port = pod.spec.containers[0].ports?.find(({ name }) => name === httpGet.port)?.containerPort;
    // The kubelet presents no token and does not verify the certificate.
    return get(`${httpGet.scheme}://${this.addressOf(pod.name)}:${port}${httpGet.path}`, '--insecure');
  }
}
