package filter

import (
	"regexp"
	"testing"
)

func TestPrefilterOfAWordInAnyScript(t *testing.T) {
	for _, tt := range []struct {
		word, text string
		want       bool
	}{
		{"ответ", "нет ОТВЕТа", true},
		{"ответ", "нет \u1c82твета", true}, // a form of о that is a byte longer
		{"ответ", "все таблицы сохранены", false},
		{"straße", "STRA\u1e9eE", true},
		{"ΟΔΟΣ", "οδος", true},
		{"错误", "发生错误", true},
		{"错误", "订单表已从缓存加载", false},
		{"错误|timeout", "订单表已从缓存加载", false},
	} {
		p := grepPrefilter(regexp.MustCompile("(?i)" + tt.word))
		if got := p.passes([]byte(tt.text)); got != tt.want {
			t.Errorf("%s in %q: got %t, want %t", tt.word, tt.text, got, tt.want)
		}
	}
}
