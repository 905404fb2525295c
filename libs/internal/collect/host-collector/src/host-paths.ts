/** The locations of the measured machine's kernel files. */
import { resolve } from 'node:path';

export interface HostPaths {
  /** The prefix of the machine's absolute paths. It is empty unless the agent runs in a container. */
  readonly prefix: string;
  readonly proc: string;
  readonly sys: string;
  readonly net: string;
  readonly mounts: string;
}

/**
 * `/proc/net` and `/proc/mounts` describe the namespaces of the reading process, even in a mount of the
 * machine's `/proc`. Below a host root they are therefore read from process 1, the machine's init.
 */
export function hostPaths(root: string): HostPaths {
  const prefix = resolve(root).replace(/\/$/, '');
  const proc = `${prefix}/proc`;
  const namespaces = prefix === '' ? proc : `${proc}/1`;
  return { prefix, proc, sys: `${prefix}/sys`, net: `${namespaces}/net`, mounts: `${namespaces}/mounts` };
}
