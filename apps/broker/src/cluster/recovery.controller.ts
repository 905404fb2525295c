import { Controller, Get, Inject, Post, Req } from '@nestjs/common';
import type { FastifyRequest } from 'fastify';
import { checkLocal } from '../check-local.ts';
import { Recovery } from './recovery.ts';
import type { RecoveryAnswer } from '../rest-schemas.ts';

/** Recovery from quorum loss. Only a request from the broker's own machine may perform it. */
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
