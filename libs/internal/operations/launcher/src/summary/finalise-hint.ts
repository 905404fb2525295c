/** Reminds the user that the cluster version is held, because only `ringwatch finalise` ends a hold. */
import { CLUSTER_VERSION } from '@ringwatch/cluster';
import { getJson, type GetJson } from '../local-json.ts';

export interface HintOptions {
  readonly get?: GetJson | undefined;
  /** The flags with which the CLI reaches this system. */
  readonly target?: string | undefined;
  /** True if this start requests a hold, which its brokers may not have announced yet. */
  readonly holdsVersion?: boolean | undefined;
}

interface ClusterVersion {
  readonly version: number;
  readonly members: readonly { readonly holdsVersion?: boolean }[];
}

/** Resolves with undefined if the version is not held, or if the broker does not report it. */
export async function finaliseHint(
  brokerUrl: string,
  { get = getJson, target = `--broker ${brokerUrl}`, holdsVersion = false }: HintOptions = {},
): Promise<string | undefined> {
  const response = await get(`${brokerUrl}/api/v1/cluster?consistent=true`).catch(() => undefined);
  const { version = CLUSTER_VERSION, members = [] } = (response ?? {}) as Partial<ClusterVersion>;
  const isHeld = holdsVersion || members.some((member) => member.holdsVersion);
  if (version >= CLUSTER_VERSION || !isHeld) return undefined;
  return `  The cluster is held at version ${version}, for a rollback. When this release works well, run:

    npx ringwatch ${target} finalise
`;
}
