/** Tests which parts of an error message make a difference between groups. */
import { expect, test } from 'vitest';
import { commonMessage, errorPattern } from './error-pattern.ts';

test.each([
  ['order 17 of customer 4503599627370497 is refused', 'order # of customer # is refused'],
  ['no answer within 1.5 s', 'no answer within #.# s'],
  ['payment 0b6cf8f1-5d5e-4c1e-8f0a-9d2f3b6a7c11 not found', 'payment # not found'],
  ['payment FADECAFE-BEEF-4C1E-8F0A-9D2F3B6A7C11 not found', 'payment # not found'],
  ['trace 9f86d081884c7d659a2f has ended', 'trace # has ended'],
  ["550 <zoë.o'neil+news@mail.example>: mailbox is full", '# <#>: mailbox is full'],
  ['POST https://hooks.acme.example/a?b=c: timed out', 'POST #: timed out'],
  ["ENOENT: open '/data/ada/beach.raw' or C:\\Users\\ada", "ENOENT: open '#' or #"],
  ['cannot read ada/IMG_beach.JPG from files.acme.com.', 'cannot read # from #.'],
  ['getaddrinfo ENOTFOUND shop.example', 'getaddrinfo ENOTFOUND #'],
  ['no route to 2001:db8::ab', 'no route to #'],
  ['java.io.IOException: order.total and/or res.json', 'java.io.IOException: order.total and/or res.json'],
  ['the bank is down', 'the bank is down'],
  ['defaced feedbacks', 'defaced feedbacks'],
])('%s', (message, pattern) => expect(errorPattern(message)).toBe(pattern));

test.each([
  [['answered 503 for payout 7', 'answered 503 for payout 12'], 'answered 503 for payout #'],
  [['550 ada@a.example', '550 bob7@b.example', '550 eve@a.example'], '550 #'],
  [
    ['GET https://a.example/v2/7: 503', 'GET https://a.example/v2/8: 503', 'GET https://a.example/v2/9: 503'],
    'GET https://a.example/v2/#: 503',
  ],
  [['payout 7: 503', 'payout 8: 503', 'payout 9: 502'], 'payout #: #'],
  [['ticket #7 at 10.0.0.1', 'ticket #8 at 10.0.0.1', 'ticket #8 at 10.0.0.1'], 'ticket ## at 10.0.0.1'],
  [['trace 9f86d081884c7d659a2f: 404', 'trace 1f86d081884c7d659a2f: 404'], 'trace #: 404'],
])('%j share %s', (messages, common) => expect(messages.reduce(commonMessage)).toBe(common));
