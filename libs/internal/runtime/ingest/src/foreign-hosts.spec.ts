import { HostScope } from '@ringwatch/access';
import { SampleBatch } from '@ringwatch/samples';
import { expect, test } from 'vitest';
import { renameForeignHosts } from './foreign-hosts.ts';

test("only a series that names a forbidden host moves, to its target's host", () => {
  const batch = new SampleBatch();
  batch.of('esx1').add('vm{host_name="esx1",instance="web-1:1"}', 1, 1);
  batch.of('esx1').add('vm{exported_host_name="a",host_name="esx1",instance="db-1:1"}', 1, 1);
  batch.of('web-2').add('vm{host_name="web-2",instance="web-1:1"}', 1, 1);
  const request = { batch, metadata: [], invalid: undefined };
  expect(renameForeignHosts(request, new HostScope(['web-*'])).batch.hosts).toMatchObject([
    { hostId: 'web-1', keys: ['vm{exported_host_name="esx1",instance="web-1:1"}'] },
    {
      hostId: 'db-1',
      keys: ['vm{exported_exported_host_name="esx1",exported_host_name="a",instance="db-1:1"}'],
    },
    { hostId: 'web-2', keys: ['vm{host_name="web-2",instance="web-1:1"}'] },
  ]);
});
