/** `ringwatch clock`: shows the brokers' clocks, and ends the hold on deletion after a jump. */
import { formatHolds, formatTime } from '@ringwatch/health';
import { EXIT, Failure, tableCell, type BrokerApi } from '@ringwatch/operator-client';
import type { Command } from 'commander';
import { readClocks, type BrokerClock, type MemberClock } from './broker-clocks.ts';
import { table } from './cluster-view.ts';
import type { CommandContext } from './command-context.ts';

export function addClockCommands(program: Command, { api, print }: CommandContext): void {
  const clock = program
    .command('clock')
    .description("show the brokers' clocks, and any hold on deletion after a clock jump or downtime")
    .action(async () => {
      const clocks = await readClocks(api(), await api().cluster());
      print({ clocks }, formatClocks(clocks));
    });

  clock
    .command('confirm')
    .description('end the hold on all brokers whose clock shows this date, so that expired data is deleted')
    .argument('<date>', "today's date in UTC, as YYYY-MM-DD; do not take it from a broker's machine")
    .action(async (date: string) => {
      if (!/^\d{4}-\d\d-\d\d$/.test(date))
        throw new Failure(`cannot confirm the date ${JSON.stringify(date)}: expected YYYY-MM-DD`, EXIT.usage);
      const clocks = await confirmDate(api(), date);
      print({ clocks }, formatClocks(clocks));
      if (clocks.some(({ error }) => error !== undefined)) process.exitCode = EXIT.failed;
    });
}

/** A token that cannot list the members confirms on one broker, which the others then follow. */
async function confirmDate(api: BrokerApi, date: string): Promise<MemberClock[]> {
  const confirm = (broker: BrokerApi) => broker.request('POST', `cluster/clock/confirm?date=${date}`);
  const members = await api.membersIfReadable();
  if (members.length > 0) return readClocks(api, { members }, confirm);
  return [{ broker: api.hostname, clock: (await confirm(api)) as BrokerClock }];
}

function formatClocks(clocks: readonly MemberClock[]): string {
  const rows = clocks.flatMap(({ broker, clock }) =>
    clock === undefined ? [] : [[broker, formatTime(clock.timeMs), formatTime(clock.guardedMs)]],
  );
  const errors = clocks.map(({ broker, error }) => (error ? `${broker}: ${tableCell(error)}\n` : ''));
  const listing = rows.length === 0 ? '' : table([['BROKER', 'CLOCK', 'DELETES AS OF'], ...rows]);
  return listing + errors.join('') + formatHolds(clocks);
}
