import { Controller, Get } from '@nestjs/common';
import { BrokerStatus } from './broker-status.ts';
import type { StatusAnswer } from '../rest-schemas.ts';

/** What the broker says of itself and of its HTTP API. */
@Controller('api/v1')
export class StatusController {
  constructor(private readonly status: BrokerStatus) {}

  @Get('status')
  read(): StatusAnswer {
    return this.status.read();
  }

  /** Loaded when it is asked for: a broker at rest does without its memory. */
  @Get('openapi.json')
  async openApi(): Promise<object> {
    const { openApiDocument } = await import('./openapi.ts');
    return openApiDocument();
  }
}
