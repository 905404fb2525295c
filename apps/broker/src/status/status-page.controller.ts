import { Controller, Get, Header, Inject } from '@nestjs/common';
import { Readiness } from '@ringwatch/service';
import { ClusterView } from '../cluster/cluster-view.ts';
import { statusPage } from './status-page.ts';

/** Serves the broker's HTML status page. */
@Controller()
export class StatusPageController {
  constructor(
    private readonly view: ClusterView,
    @Inject(Readiness) private readonly readiness: Readiness,
  ) {}

  @Get()
  @Header('content-type', 'text/html; charset=utf-8')
  read(): string {
    return statusPage(this.view.self, this.view.read(), this.readiness.report().checks);
  }
}
