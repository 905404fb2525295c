import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Get, Headers } from '@nestjs/common';
import type { z } from 'zod';
import { FleetViews } from './fleet-views.ts';
import { GatewayStatus } from './gateway-status.ts';
import { Admission } from './live-adapter.ts';
import { openApiDocument } from './openapi.ts';
import type { statusResponse } from './response-schemas.ts';

/** The gateway's status and its OpenAPI document. */
@Controller('api/v1')
export class StatusController {
  constructor(
    private readonly views: FleetViews,
    private readonly status: GatewayStatus,
    private readonly admission: Admission,
  ) {}

  @Get('status')
  async read(@Headers() headers: IncomingHttpHeaders): Promise<z.output<typeof statusResponse>> {
    return { ...this.status.read(await this.views.begun(headers)), ...this.admission.describe(headers) };
  }

  @Get('openapi.json')
  openApi(): object {
    return openApiDocument();
  }
}
