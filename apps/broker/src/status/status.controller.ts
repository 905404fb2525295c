import { Controller, Get } from '@nestjs/common';
import { BrokerStatus } from './broker-status.ts';
import type { StatusAnswer } from '../rest-schemas.ts';

/** Serves the broker's status and its OpenAPI document. */
@Controller('api/v1')
export class StatusController {
  constructor(private readonly status: BrokerStatus) {}

  @Get('status')
  read(): StatusAnswer {
    return this.status.read();
  }

  /** The module is loaded on demand, to save memory in an idle broker. */
  @Get('openapi.json')
  async openApi(): Promise<object> {
    const { openApiDocument } = await import('./openapi.ts');
    return openApiDocument();
  }
}
