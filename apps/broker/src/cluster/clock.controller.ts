import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Headers, Query } from '@nestjs/common';
import { ClockGuard } from '@ringwatch/cluster-node';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import { z } from 'zod';

const confirmQuery = z.object({
  date: z.iso.date().meta({ description: "Today's date in UTC, as YYYY-MM-DD" }),
});

const hold = z.object({
  aheadMs: z.number().meta({ description: 'The sum of the unconfirmed jumps' }),
  jumpMs: z.number().meta({ description: 'The largest of these jumps' }),
  remainingMs: z.number().meta({ description: 'The running time until that jump is accepted' }),
});
const clockResponse = z
  .object({
    timeMs: z.number().meta({ description: "The broker's clock, in Unix milliseconds" }),
    guardedMs: z.number().meta({ description: 'The time by which the broker deletes data' }),
    hold: hold.nullable(),
  })
  .meta({ id: 'BrokerClock' });
type ClockResponse = z.output<typeof clockResponse>;

/** Shows and ends the hold on deletion after a clock jump. */
@Controller('api/v1/cluster/clock')
export class ClockController {
  constructor(
    private readonly guard: ClockGuard,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: '',
    right: 'read',
    id: 'getClock',
    summary: "Returns this broker's clock, and its hold on deletion",
    response: clockResponse,
  })
  read(): ClockResponse {
    const { clock } = this.guard;
    return { timeMs: clock.wall.nowMs(), guardedMs: clock.nowMs(), hold: clock.hold ?? null };
  }

  @Route({
    post: 'confirm',
    right: 'operate',
    id: 'confirmClock',
    summary: "Confirms the date, which ends the hold on all brokers that have this broker's time",
    query: confirmQuery,
    response: clockResponse,
  })
  async confirm(
    @Headers() headers: IncomingHttpHeaders,
    @Query() { date }: z.output<typeof confirmQuery>,
  ): Promise<ClockResponse> {
    await this.guard.confirm(date, this.clients.nameOf(headers));
    return this.read();
  }
}
