/**
 * Finds the names of containers, which their cgroups do not contain. The places are tried in this order:
 *
 * 1. Kubernetes: the names of the kubelet's log links, which any user can list.
 * 2. Podman and CRI-O: the command line of the container's monitor, conmon, which any user can read.
 * 3. Docker: its API if a socket is configured, and otherwise its state folder, which needs privileges.
 */
import { readdir } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import type { Logger } from '@ringwatch/kernel';
import type { HostPaths } from '../host-paths.ts';
import { readDiskFile, readOnThread } from '../read-text.ts';
import { listDockerNames } from './docker-api.ts';

const STATE_FILE_BYTES_MAX = 1024 * 1024;
/** Maximum processes of a cgroup that are searched for conmon. */
const MONITOR_PROCESSES_MAX = 8;
const NAME = /^[\w./-]{1,200}$/;
/** `POD_NAMESPACE_CONTAINER-ID.log` */
const KUBELET_LOG = /^([^_]+)_([^_]+)_(.+)-([0-9a-f]{64})\.log$/;

export interface Container {
  /** The full id. */
  readonly id: string;
  /** The path of its cgroup. */
  readonly path: string;
}

export class ContainerNames {
  readonly #paths: HostPaths;
  readonly #dockerSocket: string | undefined;
  readonly #logger: Logger;
  #isLogged = false;

  constructor(paths: HostPaths, dockerSocket: string | undefined, logger: Logger) {
    this.#paths = paths;
    this.#dockerSocket = dockerSocket;
    this.#logger = logger;
  }

  /** Returns the names that it finds, by container id. It never rejects. */
  async find(containers: readonly Container[]): Promise<ReadonlyMap<string, string>> {
    const names = new Map<string, string>();
    if (containers.length === 0) return names;
    const podNames = await this.#listPodNames();
    const dockerNames = await this.#listDockerNames();
    for (const { id, path } of containers) {
      const name =
        podNames.get(id) ??
        dockerNames.get(id) ??
        (await this.#readConmonName(id, path)) ??
        (await this.#readDockerName(id, path));
      if (name !== undefined && NAME.test(name)) names.set(id, name);
    }
    return names;
  }

  async #listPodNames(): Promise<ReadonlyMap<string, string>> {
    const files = await readdir(`${this.#paths.prefix}/var/log/containers`).catch(() => []);
    const names = new Map<string, string>();
    for (const file of files) {
      const [, pod, namespace, container, id] = KUBELET_LOG.exec(file) ?? [];
      if (id !== undefined) names.set(id, `${namespace}/${pod}/${container}`);
    }
    return names;
  }

  async #listDockerNames(): Promise<ReadonlyMap<string, string>> {
    try {
      if (this.#dockerSocket !== undefined) return await listDockerNames(this.#dockerSocket);
    } catch (error) {
      this.#logOnce(error, "check --docker-socket (RINGWATCH_DOCKER_SOCKET) and the agent's groups");
    }
    return new Map();
  }

  async #readConmonName(id: string, path: string): Promise<string | undefined> {
    const folder = basename(path);
    // In a unit of Quadlet, the monitor and the container share the unit's cgroup.
    const isSplit = folder.startsWith('libpod-payload-');
    const monitor = isSplit ? 'runtime' : folder.replace(/^(libpod|crio)-/, '$1-conmon-');
    if (monitor === folder) return undefined;
    const pids = (await readOnThread(`${dirname(path)}/${monitor}/cgroup.procs`)) ?? '';
    // The helpers of a rootless network may precede conmon.
    for (const pid of pids.match(/\d+/g)?.slice(0, MONITOR_PROCESSES_MAX) ?? []) {
      const words = ((await readOnThread(`${this.#paths.proc}/${pid}/cmdline`)) ?? '')
        .split('\0')
        .slice(0, -1);
      if (words.includes(id) && words.includes('-n')) return words[words.indexOf('-n') + 1];
    }
    return undefined;
  }

  async #readDockerName(id: string, path: string): Promise<string | undefined> {
    if (!/\/docker[-/]/.test(path)) return undefined;
    const file = `${this.#paths.prefix}/var/lib/docker/containers/${id}/config.v2.json`;
    let text: string;
    try {
      text = await readDiskFile(file, STATE_FILE_BYTES_MAX);
    } catch (error) {
      this.#logOnce(error, 'set --docker-socket (RINGWATCH_DOCKER_SOCKET) to report them');
      return undefined;
    }
    // A JSON parser's error would quote the file, which contains the container's environment.
    return /"Name":"\/([^"]+)"/.exec(text)?.[1];
  }

  #logOnce(error: unknown, remedy: string): void {
    if (this.#isLogged) return;
    this.#isLogged = true;
    const problem = error instanceof Error ? error.message : String(error);
    this.#logger.info({ problem }, `cannot read the names of Docker containers; ${remedy}`);
  }
}
