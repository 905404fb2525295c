import { Module, type DynamicModule } from '@nestjs/common';
import { RuleListing } from './rule-listing.ts';
import { RulesController } from './rules.controller.ts';

export interface AlertingParts {
  readonly ruleListing: RuleListing;
}

/** Serves the alerting rules and their alerts. */
@Module({})
export class AlertingModule {
  static of({ ruleListing }: AlertingParts): DynamicModule {
    return {
      module: AlertingModule,
      controllers: [RulesController],
      providers: [{ provide: RuleListing, useValue: ruleListing }],
    };
  }
}
