import { Module, type DynamicModule } from '@nestjs/common';
import { RetentionAdmin } from '@ringwatch/cluster-node';
import { RetentionController } from './retention.controller.ts';

export interface RetentionParts {
  readonly retentionAdmin: RetentionAdmin;
}

/** Applies the retention in force to stored history. */
@Module({})
export class RetentionModule {
  static of({ retentionAdmin }: RetentionParts): DynamicModule {
    return {
      module: RetentionModule,
      controllers: [RetentionController],
      providers: [{ provide: RetentionAdmin, useValue: retentionAdmin }],
    };
  }
}
