import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { createInterface } from 'node:readline'
import { test } from 'node:test'
import { Kafka } from 'kafkajs'

// Runs a broker until the test ends, and returns its bootstrap address.
async function startBroker(t) {
  const data = await mkdtemp(`${tmpdir()}/rollway-`)
  const ports = ['--set', 'listeners=PLAINTEXT://127.0.0.1:0', '--set', 'rollway.http.listen=127.0.0.1:0']
  const broker = spawn('rollway', ['dev', '--json', '--data', data, ...ports], { stdio: ['ignore', 'pipe', 'inherit'] })
  const exited = once(broker, 'exit')
  t.after(async () => {
    broker.kill('SIGKILL')
    await exited.finally(() => rm(data, { recursive: true }))
  })
  for await (const line of createInterface(broker.stdout)) return JSON.parse(line).kafka
  throw new Error('the broker did not start')
}

test('round trip', { timeout: 120000 }, async t => {
  const kafka = new Kafka({ brokers: [await startBroker(t)] })
  const producer = kafka.producer()
  const consumer = kafka.consumer({ groupId: 'shop', maxWaitTimeInMs: 100 })
  try {
    await producer.connect()
    await producer.send({ topic: 'orders', messages: [{ value: 'one' }] })
    await consumer.connect()
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
    const { message } = await new Promise((resolve, reject) => consumer.run({ eachMessage: resolve }).catch(reject))
    assert.equal(message.value.toString(), 'one')
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()])
  }
})
