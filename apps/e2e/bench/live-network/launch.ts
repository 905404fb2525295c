/** Runs main.ts in the namespaces of the network trial, which have no route to any other network. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SWITCH } from '../../src/chaos/network/lan.ts';
import { MACHINES, type Plan } from '../../src/chaos/network/plan.ts';
import { Namespaces } from '../../src/cluster/namespaces.ts';
import { ensureProgram } from '../../src/system.ts';

/** The kernel kills all processes of the PID namespace when main.ts exits. */
const OWN_PROCESSES = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc'];

export async function measureNetwork(durationMs: number): Promise<void> {
  if (process.getuid?.() !== 0)
    throw new Error('cannot create network namespaces: run the part "network" as root');
  const chromium = await ensureProgram('chromium');
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-live-'));
  const namespacePrefix = `ringwatch-${process.pid}-live`;
  const plan: Partial<Plan> = { variant: 'ipv4', namespacePrefix, dataFolder: folder, logFolder: folder };
  const namespaces = new Namespaces(namespacePrefix);
  try {
    for (const machine of [SWITCH, ...MACHINES]) namespaces.add(machine);
    const main = [join(import.meta.dirname, 'main.ts'), JSON.stringify({ plan, chromium, durationMs })];
    const [program, ...args] = [...namespaces.on('client'), ...OWN_PROCESSES, process.execPath, ...main];
    const env = { ...process.env, TMPDIR: folder };
    const child = spawn(program as string, args, { cwd: folder, env, stdio: 'inherit' });
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => child.kill('SIGKILL'));
    const [code] = (await once(child, 'close')) as [number | null];
    if (code !== 0) throw new Error(`the part "network" failed; its logs are in ${folder}`);
  } finally {
    namespaces.remove();
  }
}
