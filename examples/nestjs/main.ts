/** A NestJS application whose worker starts and drains with it. docs/guide/frameworks.md explains it. */
import { type Client, defineJob } from '@millrace/client';
import { InjectClient, MillraceModule, MillraceWorker, OnJob } from '@millrace/nestjs';
import type { Job, StepContext } from '@millrace/worker';
import { Body, Controller, Get, Injectable, Module, Param, Post, ServiceUnavailableException } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Mailer } from './mailer.js';

const sendMail = defineJob<{ to: string }, { id: string }>('send-mail');

@Injectable()
class Jobs {
  constructor(private readonly mailer: Mailer) {}

  @OnJob(sendMail)
  send(job: Job<{ to: string }>, ctx: StepContext) {
    return this.mailer.send(job.variables.to, ctx.signal);
  }
}

@Controller()
class Routes {
  constructor(
    @InjectClient() private readonly client: Client,
    private readonly worker: MillraceWorker,
  ) {}

  @Post('mails')
  async enqueue(@Body('to') to: string) {
    const { key } = await this.client.enqueue(sendMail, { to });
    return { key };
  }

  @Get('mails/:key')
  result(@Param('key') key: string) {
    return this.client.result(key, { timeout: '5s' });
  }

  @Get('health')
  health() {
    const health = this.worker.health();
    if (!health.ready) throw new ServiceUnavailableException(health);
    return health;
  }
}

@Module({
  imports: [MillraceModule.forRoot({ worker: { drainDeadline: '20s' } })],
  providers: [Mailer, Jobs],
  controllers: [Routes],
})
class AppModule {}

const app = await NestFactory.create(AppModule);
app.enableShutdownHooks();
await app.listen(process.env.PORT ?? 3000, process.env.HOST ?? '127.0.0.1');
console.log(`listening on ${await app.getUrl()}`);
