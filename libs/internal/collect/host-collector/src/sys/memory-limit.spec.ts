import { expect, test } from 'vitest';
import { selectedValues, writeTree } from '../fixture-tree.suite.ts';
import { hostPaths } from '../host-paths.ts';
import { memoryLimitSource } from './memory-limit.ts';

const LIMITED = { memory_limit_bytes: 2 ** 30, memory_limit_used_bytes: 1_000_000_000 };
const v2 = (limit: string): Record<string, string> => ({
  'sys/fs/cgroup/memory.max': `${limit}\n`,
  'sys/fs/cgroup/memory.current': '1063000000\n',
  'sys/fs/cgroup/memory.stat':
    'anon 990000000\nactive_file 10000000\ninactive_file 50000000\nslab_reclaimable 3000000\n',
});
const v1 = (limit: string): Record<string, string> => ({
  'sys/fs/cgroup/memory/memory.limit_in_bytes': `${limit}\n`,
  'sys/fs/cgroup/memory/memory.usage_in_bytes': '1063000000\n',
  'sys/fs/cgroup/memory/memory.stat':
    'inactive_file 1\ntotal_inactive_file 60000000\ntotal_active_file 3000000\n',
});

test.each([
  ['a guest with a limit', v2('1073741824'), LIMITED],
  ['a guest with a limit in cgroup v1', v1('1073741824'), LIMITED],
  ['a guest without a limit', v2('max'), {}],
  ['a guest without a limit in cgroup v1', v1('9223372036854771712'), {}],
  ['a machine whose service has a limit', { 'sys/fs/cgroup/system.slice/a.service/memory.max': '5\n' }, {}],
])('the memory limit of %s', async (_, files, expected) => {
  const source = memoryLimitSource(hostPaths(writeTree(files)));
  expect(selectedValues(await source.read())).toEqual(expected);
});
