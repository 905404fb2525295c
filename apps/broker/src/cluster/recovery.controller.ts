import { Controller, Get, Inject, Post, Req } from '@nestjs/common';
import type { FastifyRequest } from 'fastify';
import { checkLocal } from '../check-local.ts';
import { Recovery } from './recovery.ts';
import type { RecoveryAnswer } from '../rest-schemas.ts';

/** What is left of a cluster goes on without the rest; only asked for on the machine of the broker itself. */
@Controller('api/v1/recovery')
export class RecoveryController {
  constructor(@Inject(Recovery) private readonly recovery: Recovery) {}

  @Get()
  plan(): RecoveryAnswer {
    return this.recovery.plan();
  }

  @Post()
  perform(@Req() request: FastifyRequest): Promise<RecoveryAnswer> {
    checkLocal(request);
    return this.recovery.perform();
  }
}
