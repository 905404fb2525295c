import { join } from 'node:path';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { expect, test } from 'vitest';
import { SmallDisk } from '../durability/failing-disk.ts';
import { flags, load, newFolder } from '../durability/loaded-broker.ts';
import { appMain } from '../system.ts';

test('a full disk under the store loses no acknowledged report and does not stop the broker', async ({
  skip,
}) => {
  skip(process.getuid?.() !== 0, 'only root can mount a small disk');
  const folder = newFolder();
  const disk = new SmallDisk(join(folder, 'store'), 2);
  try {
    const broker = await ChildApp.start({
      main: appMain('broker'),
      args: flags(folder, '--history-window-seconds', '1'),
    });
    const readiness = async (): Promise<string> => (await fetch(`${broker.http}/readyz`)).text();
    const history = await load(broker, async () => {
      await expect.poll(readiness, { timeout: 10_000 }).toContain('the log retains the reports');
    });
    const { checked, missing } = await history.check(broker.grpc);
    expect({ checked: checked >= 10_000, missing }).toEqual({ checked: true, missing: 0 });
  } finally {
    await stopAll();
    disk.unmount();
  }
});
