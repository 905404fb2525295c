import { Fault } from '@ringwatch/kernel';
import type { ConfigReader } from './config-reader.ts';
import { ACCESS_KEY } from './families.ts';

/** What takes access rules, as the `Access` of `@ringwatch/service`. */
export interface AccessFollower {
  /** Whether its rules are in the configuration. */
  readonly isConfigured: boolean;
  follow(read: () => unknown, onChange: (listener: () => void) => void, ageMs: () => number): void;
}

/**
 * Gives a process the access rules that are in its configuration, now and when they change.
 * @throws {Fault} `invalid_argument` when they are to be there, and no authority is followed.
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
