import type { RegisterOptions } from './consul-services.ts';

/** The readiness checks of a process. */
export interface ReadinessChecks {
  set(name: string, state: 'degraded', detail: string): void;
  clear(name: string): void;
}

const CHECK = 'registration';

/** Returns options that retry a denied registration, and report it as a degraded check meanwhile. */
export function reportDenial(
  readiness: ReadinessChecks | undefined,
  warn: (detail: string) => void,
): RegisterOptions {
  let loggedCode: string | undefined;
  return {
    retriesDenied: true,
    onFault: ({ code, detail }) => {
      if (code === 'permission_denied') readiness?.set(CHECK, 'degraded', detail);
      if (code !== loggedCode) warn(detail);
      loggedCode = code;
    },
    onContact: () => {
      readiness?.clear(CHECK);
      loggedCode = undefined;
    },
  };
}
