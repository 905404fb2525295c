import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Headers } from '@nestjs/common';
import { ConfigReader } from '@ringwatch/config-store';
import { describeSaved, savedSourceSchema, type SavedSource } from '@ringwatch/config-store/internal';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';

/** Serves this process's copy of the configuration to `ringwatch config refill`. */
@Controller('api/v1/saved-configuration')
export class SavedConfigurationController {
  constructor(
    private readonly reader: ConfigReader,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: '',
    right: 'configure',
    id: 'getSavedConfiguration',
    summary: 'Returns the configuration documents that this process has, including tombstones',
    response: savedSourceSchema,
  })
  read(@Headers() headers: IncomingHttpHeaders): SavedSource {
    return describeSaved(this.reader, (family) => this.clients.mayConfigure(headers, `${family}:read`));
  }
}
