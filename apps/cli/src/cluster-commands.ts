/** The commands that change a cluster's members, placement and version, or recover it. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Cluster, ClusterPartition } from '@ringwatch/contracts';
import type { Command } from 'commander';
import { Failure, type BrokerApi } from './broker-api.ts';
import { memberOf, planText, recoveryText } from './cluster-view.ts';
import type { CommandContext } from './command-context.ts';
import { EXIT } from './exit-codes.ts';

const LOOK_EVERY_MS = 1_000;

export function addClusterCommands(program: Command, context: CommandContext): void {
  addPlacementCommands(program, context);
  addLifecycleCommands(program, context);
}

function addPlacementCommands(program: Command, { api, print }: CommandContext): void {
  program
    .command('plan <broker> <change> [weight]')
    .description('what would move if a broker were to "leave", or had another "weight"')
    .action(async (given: string, change: string, weight?: string) => {
      if (change !== (weight === undefined ? 'leave' : 'weight'))
        throw new Failure('say "plan BROKER leave", or "plan BROKER weight NUMBER"', EXIT.usage);
      const { id } = memberOf(await api().cluster(), given);
      const plan = await api().plan(id, weight === undefined ? change : `${change}/${weight}`);
      print(plan, planText(plan));
    });

  program
    .command('weight <broker> <weight>')
    .description("its share beside the others'; with 0 it decides for nothing, and still has everything")
    .action(async (given: string, weight: string) => {
      const { id } = memberOf(await api().cluster(), given);
      await api().change(id, `weight/${weight}`);
    });

  program
    .command('maintenance <broker> <on|off>')
    .description('while it is on others lead, and the broker can be stopped and started without a pause')
    .action(async (given: string, state: string) => {
      if (state !== 'on' && state !== 'off') throw new Failure(`"on" or "off", not "${state}"`, EXIT.usage);
      const { id } = memberOf(await api().cluster(), given);
      await api().change(id, 'maintenance', state === 'off');
      if (state === 'off') return;
      await untilMoved(api(), ({ leader, partitions }) => {
        const led = partitions.filter((partition) => partition.leader === id);
        return led.length > 0 || leader === id ? led : undefined;
      });
    });

  program
    .command('lead <partition> <broker>')
    .description('has one of the brokers that decide for a partition lead it; it may give another one for it')
    .action(async (partition: string, given: string) => {
      const { id } = memberOf(await api().cluster(), given);
      await api().lead(partition, id);
    });

  program
    .command('moves <action> [bytes]')
    .description(
      '"pause": partitions stay where they are; "resume"; "rate": history is copied so fast, a second',
    )
    .action(async (action: string, bytes?: string) => {
      if (action === 'rate' && bytes !== undefined) return api().limitCopying(bytes);
      if ((action !== 'pause' && action !== 'resume') || bytes !== undefined)
        throw new Failure('say "moves pause", "moves resume" or "moves rate BYTES"', EXIT.usage);
      return api().pauseMoves(action === 'pause');
    });
}

function addLifecycleCommands(program: Command, { api, print }: CommandContext): void {
  program
    .command('leave <broker>')
    .description('has others take over from a broker; it can be stopped when this ends')
    .option('--force', 'also while another broker copies history, which may then be lost')
    .action(async (given: string, { force = false }: { readonly force?: boolean }) => {
      const cluster = await api().cluster();
      const { id, addresses } = memberOf(cluster, given);
      await leave(api(), id, force);
      // One that leaves does not hear any more how it ends.
      const other = cluster.members.find((member) => member.id !== id && member.state === 'active');
      const staying = other === undefined ? api() : api().at(other.addresses['http']);
      await untilMoved(staying, ({ members, partitions }) => {
        const isThere = members.some((member) => member.id === id);
        return isThere ? partitions.filter(({ replicas }) => replicas.includes(id)) : undefined;
      });
      process.stdout.write(`${addresses['http']} has left and can be stopped\n`);
    });

  program
    .command('finalise')
    .description('after an upgrade of all brokers: lets them use what is new; none of before can come back')
    .action(async () => {
      const { version: before, members } = await api().cluster();
      const version = Math.min(...members.map((member) => member.version));
      const old = members.filter((member) => member.version === version);
      if (version === before && old.length < members.length)
        throw new Failure(`not upgraded: ${old.map(({ addresses }) => addresses['http']).join(', ')}`);
      await api().raiseVersion(version);
      process.stdout.write(`the cluster has version ${version}\n`);
    });

  program
    .command('recover')
    .description(
      'says what too few brokers are left to decide for; run it on the machine of each that is left',
    )
    .option('--unsafe', 'go on without those that are gone, for good: what only they had is lost')
    .action(async ({ unsafe = false }: { readonly unsafe?: boolean }) => {
      const recovery = unsafe ? await api().recover() : await api().planRecovery();
      print(recovery, recoveryText(recovery));
    });

  program
    .command('snapshot <save|verify> [name]')
    .description('saves all that the cluster has, on the disk of the broker; one begins with it by --restore')
    .action(async (action: string, name?: string) => {
      const isSave = action === 'save' && name === undefined;
      if (!isSave && (action !== 'verify' || !/^[\w-]+$/.test(name ?? '')))
        throw new Failure('say "snapshot save", or "snapshot verify NAME"', EXIT.usage);
      const snapshot = name === undefined ? await api().saveSnapshot() : await api().verifySnapshot(name);
      const { lostUntil = 0, folder, bytes } = snapshot;
      const lacks =
        lostUntil === 0 ? '' : `it lacks history up to ${new Date(lostUntil * 1_000).toISOString()}\n`;
      print(snapshot, `${snapshot.name}: ${bytes} bytes in ${folder}, as they were saved\n${lacks}`);
    });
}

/** Looks until nothing is left of what `left` picks, and says how much is. */
async function untilMoved(
  broker: BrokerApi,
  left: (cluster: Cluster) => readonly ClusterPartition[] | undefined,
): Promise<void> {
  for (let told = ''; ; await delay(LOOK_EVERY_MS)) {
    const cluster = await broker.cluster();
    const partitions = left(cluster);
    if (partitions === undefined) return;
    if (cluster.movesPaused) throw new Failure('partitions do not move now: ringwatch moves resume');
    const now = `${partitions.length} partitions to move\n`;
    if (now !== told) process.stderr.write(now);
    told = now;
  }
}

/** Has a broker leave, once no other one still copies what it has. */
async function leave(broker: BrokerApi, id: string, isForced: boolean): Promise<void> {
  if (isForced) return broker.change(id, 'leave?force=true');
  for (let told = ''; ; await delay(LOOK_EVERY_MS)) {
    try {
      return await broker.change(id, 'leave');
    } catch (error) {
      if (!(error instanceof Failure) || error.reason !== 'history_incomplete') throw error;
      if (error.message !== told) process.stderr.write(`${error.message}\n`);
      told = error.message;
    }
  }
}
