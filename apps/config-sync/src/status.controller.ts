import { Controller, Get } from '@nestjs/common';
import { ConfigStatus } from './config-status.ts';
import { openApiDocument } from './openapi.ts';

/** Serves the configuration status and the OpenAPI document. */
@Controller('api/v1')
export class StatusController {
  constructor(private readonly status: ConfigStatus) {}

  @Get('status')
  read(): object {
    return this.status.answer();
  }

  @Get('openapi.json')
  openApi(): object {
    return openApiDocument();
  }
}
