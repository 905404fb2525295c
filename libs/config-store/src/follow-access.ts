import { Fault } from '@ringwatch/kernel';
import type { ConfigReader } from './config-reader.ts';
import { ACCESS_KEY } from './families.ts';

/** A consumer of access rules, such as `Access` of `@ringwatch/service`. */
export interface AccessFollower {
  /** True if its rules come from the configuration. */
  readonly isConfigured: boolean;
  follow(read: () => unknown, onChange: (listener: () => void) => void, ageMs: () => number): void;
}

/**
 * Supplies a process with the access rules from its configuration, now and after each change.
 * @throws {Fault} `invalid_argument` if the rules come from the configuration but Consul is not followed.
 */
export function followAccess(access: AccessFollower | undefined, reader: ConfigReader): void {
  const isFollowed = reader.sources.some(({ source }) => source === 'authority');
  if (access?.isConfigured === true && !isFollowed)
    throw new Fault('invalid_argument', '--access config needs --consul-url', {
      reason: 'access_without_consul',
    });
  access?.follow(
    () => reader.get('access', ACCESS_KEY).value,
    (listener) => {
      reader.onChange(({ family }) => {
        if (family === 'access') listener();
      });
    },
    () => reader.get('access', ACCESS_KEY).ageMs,
  );
}
