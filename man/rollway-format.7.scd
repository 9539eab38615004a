rollway-format(7)

# NAME

rollway-format - record formats and offset ranges of rollway commands

# DESCRIPTION

*rollway consume -f* FORMAT prints each record in that format, and *rollway produce -f* FORMAT uses the format to parse its
input into records. A format is literal text with placeholders for fields. The syntax is the same as rpk's. *--kcat* selects
kcat's placeholders.

# FIELDS

|[ *%t*, *%T*
:< topic; its length
|  *%k*, *%K*
:  key; its length
|  *%v*, *%V*
:  value; its length
|  *%h{...}*
:  once per header, with *%k %v %K %V* inside; without braces, key=value and a space
|  *%H*
:  number of headers
|  *%p*
:  partition
|  *%o*
:  offset
|  *%e*
:  leader epoch of the record
|  *%d*
:  timestamp, in milliseconds since 1970
|  *%x*, *%y*
:  id and epoch of the producer
|  *%a{...}*
:  an attribute of the batch: compression, timestamp-type, transactional, control
|  *%\[*, *%|*, *%\]*
:  log start offset, last stable offset, high watermark
|  *%i*
:  number of records so far
|  *%%*, *%{*, *%}*
:  a percent sign, braces

*\\t \\n \\r \\\\ \\0* are tab, line feed, carriage return, backslash, NUL; *\\xNN* is the byte of
that hexadecimal number.

With *--kcat*: *%s* is the value, *%S* its length, *%T* the timestamp, and the length of null is \-1.

# MODIFIERS

A modifier follows a field in braces, for example *%v{hex}*.

After a text field (topic, key, value): *hex*, *base64*, *base64raw* (without padding), *json* (a quoted JSON
string), *unpack[...]* (output only), *re[...]* (input only).

After a number: *ascii* (the default), *hex4* to *hex64*, *big8* to *big64* and *little8* to *little64*
(binary), *byte* (the same as big8), *bool*.

After *%d*: *strftime[...]* as well, in UTC.

Brackets may be replaced by *#*: *re#\[a-z\]+#*.

## unpack

*unpack* decodes binary data, for example *%v{unpack[>iqs]}*. *<* and *>* select little-endian or big-endian (the default)
for the numbers that follow. *b h i q* are signed integers of 8, 16, 32 and 64 bits, and *B H I Q* are unsigned. *c* or *.*
is a character, *x* prints a space, and *s* prints the remaining bytes as text. *$* asserts that no bytes remain.

# INPUT

The end of an input field is determined by the delimiter that follows it in the format, by a preceding length field, or by
the regular expression in *re[...]*. The text at the end of the format is the record delimiter, and a delimited field never
extends past it. For example, with *%k %v\\n*, a line without a space is an error, reported with its line number. The last
record of the input may omit the record delimiter.

If *-f* is not given, *-K* and *-D* set the delimiters, as in kcat. A record that does not contain the *-K* delimiter is a
value without a key.

*%t %k %v %p %d %h %H* and the lengths can be read. *%o* is read and ignored. A length of \-1 means null.

*-f json* reads lines of JSON as *rollway consume --json*, *rollway log export -f json* and *kcat -C -J* write them.
The key, value, headers and timestamp are used, and the topic, partition and offset are ignored. JSON *null* is a null key or
value, and binary data is written as *{"base64":"..."}*. A line without a value, or with a misspelt field name, is rejected.
Any other unknown field is omitted, and the exit status is then 7. A *null* value must be explicit, because it deletes its key from a compacted topic.

# OFFSETS

*-o* selects the range to read in each partition:

|[ *start*, *end*
:< from the oldest record; only new records
|  *:end*
:  from the oldest to the current end
|  *47*, *47:*
:  from offset 47
|  *+10*, *-10*
:  from 10 after the oldest; from 10 before the end
|  *5:10*, *:10*
:  from 5, or the oldest, up to 10 (exclusive)
|  *@t*, *@:t*, *@t1:t2*
:  by time: from t; up to t; between

A time is 13 digits (milliseconds), up to 11 digits (seconds), a date (2026-01-31), RFC 3339
(2026-01-31T12:00:00Z), *today*, *yesterday*, or a relative time (\-48h). kcat's *beginning*, *s@ms* and *e@ms* are
understood.

# EXAMPLES

Partition, offset and value of each record:

```
rollway consume events -f '%p %o %v\\n'
```

Copy keys and values losslessly to another topic, using length prefixes:

```
rollway consume a -e -f '%K{big32}%V{big32}%k%v' | rollway produce b -f '%K{big32}%V{big32}%k%v'
```

Copy whole records, including headers and timestamps:

```
rollway consume a -e --json | rollway produce b -f json
```

A value that is a 32-bit number and then text:

```
rollway consume readings -f '%v{unpack[>ixs]}\\n'
```

A log file whose lines begin with a word that becomes the key:

```
rollway produce words -f '%k{re[[a-z]+]} %v\\n' app.log
```

# SEE ALSO

*rollway-consume*(1), *rollway-produce*(1), *rollway-log*(1)
