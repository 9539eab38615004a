// The adapter of kafkajs: see ../matrix/README.md.
import { Buffer } from 'node:buffer'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import process from 'node:process'

const require = createRequire(import.meta.url)
const { CompressionCodecs, CompressionTypes, Kafka } = require('kafkajs')
CompressionCodecs[CompressionTypes.Snappy] = require('kafkajs-snappy')

const [verb, broker, name, argument] = process.argv.slice(2)
const logCreator = () => entry => console.error(entry.log.message, entry.log.error ?? '')
const { LOGIN_CA, LOGIN_MECHANISM } = process.env
const login = LOGIN_CA && {
  ssl: { ca: readFileSync(LOGIN_CA) },
  sasl: { mechanism: LOGIN_MECHANISM.toLowerCase(), username: 'app', password: 'app-secret' }
}
const kafka = new Kafka({ brokers: broker.split(','), connectionTimeout: 30000, logCreator, ...login })

// KafkaJS asks its partitioner again at each retry, so the answer must depend on the record alone: docs/use/clients.md.
const byValue = ({ partitionMetadata, message }) => Buffer.from(message.value).at(-1) % partitionMetadata.length
const idempotent = { idempotent: true, createPartitioner: () => byValue }

function version() {
  console.log(require('kafkajs/package.json').version)
}

async function produce() {
  const producer = kafka.producer(idempotent)
  const messages = Array.from({ length: 100 }, (_, n) => ({ value: `${n}`.padStart(500, '0') }))
  await producer.connect()
  for (const codec of argument.split(',')) {
    const compression = ['none', 'gzip', 'snappy'].indexOf(codec)
    await producer.send({ topic: `${name}-${codec}`, compression, messages })
  }
  await producer.disconnect()
}

async function consume(autoCommit, eachMessage) {
  const timing = { sessionTimeout: 20000, heartbeatInterval: 300, maxWaitTimeInMs: 200 }
  const consumer = kafka.consumer({ groupId: name, ...timing })
  process.once('SIGTERM', () => consumer.disconnect())
  // A consumer that has given up leaves the process to its producer's connections, where it would hang.
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
  await consumer.subscribe({ topic: name, fromBeginning: true })
  await consumer.run({ autoCommit, eachMessage })
}

async function member() {
  await consume(true, ({ message }) => console.log(`${message.value}`))
}

async function relay() {
  // It asks any broker that it remembers for the coordinator, and waits ever longer when that one is stopped.
  const producer = kafka.producer({ ...idempotent, transactionalId: name, metadataMaxAge: 200 })
  await producer.connect()
  await consume(false, async ({ partition, message: { value, offset } }) => {
    const transaction = await producer.transaction()
    const partitions = [{ partition, offset: `${Number(offset) + 1}` }]
    await transaction.send({ topic: `${name}-out`, messages: [{ value }] })
    await transaction.sendOffsets({ consumerGroupId: name, topics: [{ topic: name, partitions }] })
    if (`${value}` === argument) await new Promise(() => console.log('stalled'))
    await transaction.commit()
  })
}

async function admin() {
  const a = kafka.admin()
  const topic = `${name}-new`
  const timeout = 25000 // by default a disk has 5 s for a change
  const configEntries = [{ name: 'retention.ms', value: '123456' }]
  await a.connect()
  await a.createTopics({ topics: [{ topic, numPartitions: 2, configEntries }], timeout })
  await a.createPartitions({ topicPartitions: [{ topic, count: 3 }], timeout })
  await a.deleteTopics({ topics: [`${name}-old`], timeout })
  console.log('config %j', await a.describeConfigs({ resources: [{ type: 2, name }] }))
  console.log('groups %j', await a.listGroups())
  console.log('state %j', await a.describeGroups([name]))
  console.log('offset %j', await a.fetchOffsets({ groupId: name }))
  await a.deleteGroups([name])
  await a.disconnect()
}

await { version, produce, member, relay, admin }[verb]()
