/** `ringwatch plan`: previews the moves of a join, a leave or a new weight. */
import { EXIT, Failure, type BrokerApi, type MovePlan } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import { planText } from './cluster-view.ts';
import type { CommandContext } from './command-context.ts';
import { findMember } from './find-member.ts';

interface JoinFlags {
  readonly zone?: string;
  readonly weight?: string;
}

const USAGE =
  'usage: "plan join [--zone ZONE] [--weight NUMBER]", "plan BROKER leave" or "plan BROKER weight NUMBER"';

export function addPlanCommand(program: Command, { api, print }: CommandContext): void {
  program
    .command('plan <broker|join> [change] [weight]')
    .description('preview the partitions and bytes that a "join", a "leave" or a new "weight" would move')
    .option('--zone <name>', 'the zone of the joining broker')
    .option('--weight <number>', 'the weight of the joining broker; default: 1')
    .action(
      async (given: string, change: string | undefined, weight: string | undefined, flags: JoinFlags) => {
        const isJoin = given === 'join' && change === undefined;
        const isChange = change === (weight === undefined ? 'leave' : 'weight');
        if (!isJoin && (!isChange || Object.keys(flags).length > 0)) throw new Failure(USAGE, EXIT.usage);
        const plan = await (isJoin ? planJoin(api(), flags) : planChange(api(), given, weight));
        print(plan, planText(plan, await api().membersIfReadable()));
      },
    );
}

async function planJoin(broker: BrokerApi, flags: JoinFlags): Promise<MovePlan> {
  return (await broker.request(
    'GET',
    `cluster/join?${new URLSearchParams({ ...flags }).toString()}`,
  )) as MovePlan;
}

async function planChange(broker: BrokerApi, given: string, weight: string | undefined): Promise<MovePlan> {
  const { id } = findMember(await broker.cluster(), given);
  return broker.plan(id, weight === undefined ? 'leave' : `weight/${encodeURIComponent(weight)}`);
}
