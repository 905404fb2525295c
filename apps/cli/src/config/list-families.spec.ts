import { EXIT, Failure } from '@ringwatch/operator-client';
import { expect, test } from 'vitest';
import { listFamilies } from './list-families.ts';

test.each([
  ['consul_filtered', 1, 0],
  ['unavailable', 0, 1],
])(
  'dashboards that fail with %s are left out, with %i warnings and %i gaps',
  async (reason, warnings, gaps) => {
    const list = async (family: string) => {
      if (family === 'dashboards') throw new Failure('failed', EXIT.failed, reason);
      return { documents: [], unreadable: [] };
    };
    const listed = await listFamilies({ list }, ['routes', 'dashboards']);
    expect(listed.families).toEqual(['routes']);
    expect(listed.warnings).toHaveLength(warnings);
    expect(listed.unreadable).toHaveLength(gaps);
  },
);
