/** All apps that have a bundle. They share one stamp file, so they are built together. */
export const APPS: readonly string[];

/**
 * Builds the bundles of `apps` unless they are up to date. Before a build, calls `onBuild` with whether
 * bundles already exist. Only one of several concurrent processes builds. Rejects with the output of a failed
 * build.
 */
export function updateBundles(
  root: string,
  apps: readonly string[],
  onBuild: (areBuilt: boolean) => void,
): Promise<void>;
