/** Recognises the cgroups of containers by their folders. */

/** Docker, containerd, CRI-O and Podman, with the systemd or the cgroupfs driver. Quadlet uses `payload`. */
const ENGINE = /(?:docker|cri-containerd|crio|libpod|libpod-payload|nerdctl)-|.+\.slice:cri-containerd:/;
const CONTAINER_ID = new RegExp(`^(?:${ENGINE.source})?([0-9a-f]{12})[0-9a-f]{52}(?:\\.scope)?$`);
/** LXC, the machines of systemd-machined, and those that `machinectl start` runs as services. */
const CONTAINER_NAME = /^(?:lxc\.payload\.(.+)|machine-(.+)\.scope|systemd-nspawn@(.+)\.service)$/;
/** Proxmox and LXC before version 4 give each guest a folder below one of these. */
const GUEST_PARENTS = new Set(['lxc', 'lxc.payload']);

/**
 * Returns the name of the container whose cgroup is `folder`, or undefined if it is no container.
 * @param parent the name of the parent folder.
 * @param outer the name of the enclosing container. Its guests may have the same names as the machine's.
 */
export function nameContainer(parent: string, folder: string, outer: string | undefined): string | undefined {
  const id = CONTAINER_ID.exec(folder)?.[1];
  if (id !== undefined) return id;
  const [, guest, machine, service] = CONTAINER_NAME.exec(folder) ?? [];
  const name = (GUEST_PARENTS.has(parent) ? folder : (guest ?? machine ?? service))?.replaceAll('\\x2d', '-');
  return name === undefined || outer === undefined ? name : `${outer}/${name}`;
}

/**
 * Returns the name of the innermost container of a process.
 * @param text the content of `/proc/PID/cgroup` (cgroups(7)), which may be truncated.
 */
export function findContainer(text: string): string | undefined {
  for (const [, path = ''] of text.matchAll(/^\d+:[^:\n]*:(.*)\n/gm)) {
    const folders = path.split('/');
    let name: string | undefined;
    for (const [i, folder] of folders.entries())
      name = nameContainer(folders[i - 1] ?? '', folder, name) ?? name;
    if (name !== undefined) return name;
  }
  return undefined;
}
