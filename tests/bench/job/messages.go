package job

import (
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
)

// templates are the messages of a load. # stands for a number, $ for an id and @ for a name.
var templates = []string{
	"row # loaded from the staging table @ and handed on to the next step",
	"GET /api/v2/orders/$?expand=items answered 200 with # bytes in # ms",
	"batch # of customer @ committed: # rows inserted, # updated",
	"cache miss for key session:$, fetching it from replica #",
	"uploaded part # of s3://exports/@/$.parquet (# bytes)",
	"task $ picked up from the queue @ after waiting for # ms",
	"checkpoint # written to /var/lib/etl/@/state-$.bin",
	"connection to 10.0.#.#:5432 returned to the pool, # of them are idle",
	"epoch # step #: loss 0.#, learning rate 0.000#, # samples a second",
	"invoice $ for @ in @ was converted to EUR at the rate of 1.#",
	"schema of the source @ is unchanged since revision $, skipping the migration",
	"row # of customer @ in @ has no postcode, using the default of the region",
	"retrying request $ to the pricing service in # ms (attempt #)",
}

// ScriptVariable selects the messages of [OtherScripts] by their key. Without it they are English.
const ScriptVariable = "BENCH_SCRIPT"

// OtherScripts are templates of about the same length in bytes.
var OtherScripts = map[string][]string{
	"Russian": {
		"строка # загружена из таблицы @ и передана",
		"пакет # клиента @ записан: добавлено строк: #",
		"задача $ взята из очереди @ через # мс",
		"повтор запроса $ к службе цен, попытка #",
	},
	"Chinese": {
		"第#行已从暂存表@加载，并已交给下一个步骤",
		"客户@的批次#已提交：插入#行，更新#行",
		"任务$等待#毫秒后已从队列@中取出",
		"正在重试对定价服务的请求$（第#次）",
	},
}

// Texts returns the ends of all messages, the same in each process. Making them beforehand keeps their cost out of the figures.
var Texts = sync.OnceValue(func() []string {
	r, texts := rand.New(rand.NewPCG(1, 2)), make([]string, 4093)
	for i := range texts {
		texts[i] = Text(r)
	}
	return texts
})

// Text makes the end of a message.
func Text(r *rand.Rand) string {
	var b strings.Builder
	templates := templates
	if other := OtherScripts[os.Getenv(ScriptVariable)]; other != nil {
		templates = other
	}
	for _, c := range []byte(templates[r.IntN(len(templates))]) {
		switch c {
		case '#':
			b.WriteString(strconv.Itoa(r.IntN(1 << (4 + r.IntN(14)))))
		case '$':
			b.WriteString(strconv.FormatUint(r.Uint64N(1<<47)+1<<47, 16))
		case '@':
			for range 3 {
				b.WriteByte("bcdfglmnprst"[r.IntN(12)])
				b.WriteByte("aeiou"[r.IntN(5)])
			}
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}

// IsWarning reports whether record i of a worker is a warning: one in a hundred.
func IsWarning(i int) bool { return i%100 == 0 }
