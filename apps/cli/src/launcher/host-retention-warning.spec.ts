import { expect, test } from 'vitest';
import { serve } from '../command-line.suite.ts';
import { readHostRetentionWarning } from './host-retention-warning.ts';

test.each([
  [{ settings: {}, hostRetentionWarning: 'too short' }, 'too short'],
  [{ settings: {} }, undefined],
  [{ status: 401 }, expect.stringContaining('1.44 minutes')],
])(
  'the launcher warns unless the broker finds the host retention long enough: %j',
  async (status, warning) => {
    const { address } = await serve(() => status);
    const env = { RINGWATCH_HOST_RETENTION_MS: '86400' };
    expect(await readHostRetentionWarning(`http://${address}`, env)).toEqual(warning);
  },
);
