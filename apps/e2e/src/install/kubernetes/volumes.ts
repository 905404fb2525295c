/** Writes the files that a kubelet would mount into a pod. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Variables } from '../deployment-files.ts';
import { writeCertificateVolume, type CertificateVolume } from './csi-driver.ts';
import { findObject, type Items, type KubernetesObject } from './objects.ts';
import type { Pod } from './pods.ts';

/**
 * @param root the folder that stands for the container's `/`
 * @param issuing the key and the further addresses of a certificate that the pod requests
 * @throws if an object or a key is missing, as a pod would then not start.
 */
export async function mountVolumes(
  root: string,
  pod: Pod,
  objects: readonly KubernetesObject[],
  issuing: Pick<CertificateVolume, 'key' | 'addresses'>,
): Promise<void> {
  const find = (kind: string, name: string): KubernetesObject =>
    findObject(objects, kind, name, pod.namespace);
  const readSecret = (name: string): Variables => decode(find('Secret', name));
  for (const { name, mountPath } of pod.spec.containers[0].volumeMounts) {
    const { secret, configMap, projected, csi } =
      pod.spec.volumes.find((volume) => volume.name === name) ?? {};
    const folder = join(root, mountPath);
    if (secret !== undefined) writeFiles(folder, readSecret(secret.secretName), secret.items);
    if (configMap !== undefined) writeFiles(folder, find('ConfigMap', configMap.name).data ?? {});
    for (const { secret: source } of projected?.sources ?? [])
      writeFiles(folder, readSecret(source.name), source.items);
    if (csi === undefined) continue;
    const attributes = csi.volumeAttributes;
    const issuer = find('Issuer', attributes['csi.cert-manager.io/issuer-name'] ?? '');
    const { secretName } = (issuer.spec?.['ca'] ?? {}) as { secretName: string };
    await writeCertificateVolume(folder, {
      ...issuing,
      attributes,
      podName: pod.name,
      issuerSecret: readSecret(secretName),
    });
  }
}

function decode({ data = {} }: KubernetesObject): Variables {
  const entries = Object.entries(data).map(
    ([key, value]) => [key, Buffer.from(value, 'base64').toString()] as const,
  );
  return Object.fromEntries(entries);
}

function writeFiles(folder: string, data: Variables, items?: Items): void {
  for (const { key, path } of items ?? Object.keys(data).map((name) => ({ key: name, path: name }))) {
    const text = data[key];
    if (text === undefined) throw new Error(`cannot mount ${folder}: the key ${key} is missing`);
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}
